"""PostgreSQL: streaming replication, with a tenth of the volume kept for replicas that are behind."""

import contextlib
import os
import signal
from collections.abc import Iterator
from typing import Any

import psycopg2
from agent.engine import (
    DATA,
    LOCK_SECONDS,
    MEMORY_BYTES,
    PROBE_SECONDS,
    QUERY_SECONDS,
    RUN,
    USER,
    Account,
    Engine,
    unreachable,
)
from agent.rules import JSON, Refusal
from agent.volume import replace

AGENT, REPLICATION, ROOT = "ringfort_agent", "ringfort_replication", "root"
DRAFT = "ringfort_draft"
ACCESS = f"""
local all {AGENT} trust
host all {AGENT},{REPLICATION} all reject
host replication {REPLICATION} all scram-sha-256
host all all all scram-sha-256
"""
# The agent's statements stay out of the log, and use no function that a user has defined.
SESSION = (
    "-c search_path=pg_catalog -c log_statement=none -c log_min_error_statement=panic -c log_min_duration_statement=-1"
    f" -c standard_conforming_strings=on -c default_transaction_read_only=off -c lock_timeout={LOCK_SECONDS}s"
)
POSITION = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END"


def identifier(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def literal(value: str) -> str:
    return "'" + value.replace("'", "''") + "'"


@contextlib.contextmanager
def session(database: str = "postgres", seconds: int = QUERY_SECONDS) -> Iterator[Any]:
    options = f"{SESSION} -c statement_timeout={seconds}s"
    try:
        connection = psycopg2.connect(
            host=RUN, user=AGENT, dbname=database, options=options, client_encoding="UTF8", connect_timeout=seconds
        )
    except psycopg2.Error as error:
        raise unreachable(error) from None
    with contextlib.closing(connection):
        connection.autocommit = True
        try:
            yield connection.cursor()
        except psycopg2.Error as error:
            # Bad data, bad names, dependent objects and objects in use are the request's fault.
            is_invalid = (error.pgcode or "")[:2] in ("0A", "22", "2B", "42", "55")
            raise Refusal("invalid" if is_invalid else "failed", error.diag.message_primary or str(error)) from None


def query(*statements: str, database: str = "postgres", seconds: int = QUERY_SECONDS) -> list[Any]:
    """Returns the rows of the last statement."""
    with session(database, seconds) as cursor:
        for statement in statements:
            cursor.execute(statement)
        return list(cursor) if cursor.description else []


def with_password(statement: str, password: str) -> None:
    """Only the password's SCRAM verifier reaches the server."""
    with session() as cursor:
        verifier = psycopg2.extensions.encrypt_password(password, "", cursor, "scram-sha-256")
        cursor.execute(f"{statement} PASSWORD {literal(verifier)}")


class Driver(Engine):
    stop_signal = signal.SIGINT

    def configure(self) -> list[str]:
        tenth = self.volume_bytes // 10 >> 20
        source = f"host={self.primary} user={REPLICATION} password={self.secret} connect_timeout=10"
        settings = {
            "shared_buffers": MEMORY_BYTES // 4 // 8192,
            "effective_cache_size": MEMORY_BYTES // 2 // 8192,
            **self.settings,
            "listen_addresses": "*",
            "unix_socket_directories": RUN,
            "hba_file": f"{RUN}/hba.conf",
            "jit": False,
            "min_wal_size": 32,
            "max_wal_size": min(tenth, 8192),
            "wal_keep_size": min(tenth, 65536),
            "recovery_init_sync_method": "syncfs",
            "wal_retrieve_retry_interval": 1000,
            "primary_conninfo": source if self.primary else "",
        }
        lines = [f"{name} = {literal(str(value))}\n".replace("\\", "\\\\") for name, value in settings.items()]
        replace(f"{RUN}/postgresql.conf", "".join(lines), USER)
        replace(f"{RUN}/hba.conf", ACCESS, USER)
        return ["/usr/lib/postgresql/15/bin/postgres", "-D", DATA, f"--config-file={RUN}/postgresql.conf"]

    def before_start(self) -> None:
        # The process id in it may belong to another process by now.
        with contextlib.suppress(FileNotFoundError):
            os.remove(f"{DATA}/postmaster.pid")
        # Only a promotion removes the file: it starts the new timeline that the other replicas then follow.
        if not self.is_writable:
            replace(f"{DATA}/standby.signal", "", USER)

    def probe(self) -> JSON:
        row = query(
            f"SELECT pg_is_in_recovery() AND EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'"
            f" AND sender_host = {literal(self.primary)} AND pg_get_wal_replay_pause_state() = 'not paused'),"
            f" ({POSITION})::text,"
            f" EXISTS (SELECT FROM pg_roles WHERE rolname = '{ROOT}' AND rolcanlogin)",
            seconds=PROBE_SECONDS,
        )[0]
        return dict(zip(("connected", "position", "root_enabled"), row, strict=True))

    def assume_role(self) -> bool:
        self.configure()
        is_standby = query("SELECT pg_is_in_recovery(), pg_reload_conf()")[0][0]
        if is_standby and self.is_writable and not query(f"SELECT pg_promote(true, {QUERY_SECONDS - 5})")[0][0]:
            raise Refusal("failed", "The replica is still applying changes before its promotion.")
        return bool(is_standby or self.is_writable)

    def adopt_secret(self) -> None:
        with_password(f"ALTER ROLE {REPLICATION}", self.secret)

    def apply(self, changes: JSON) -> None:
        for (name,) in query("SELECT name FROM pg_file_settings WHERE error IS NOT NULL"):
            if name in changes:
                raise Refusal("invalid", f"PostgreSQL does not accept the value of {name}.")
        query("SELECT pg_reload_conf()")

    def flush(self) -> None:
        query("CHECKPOINT", seconds=PROBE_SECONDS)

    def has_reached(self, position: str) -> bool:
        return bool(query(f"SELECT {POSITION} >= {literal(position)}::pg_lsn")[0][0])

    def databases(self) -> list[str]:
        return [name for (name,) in query("SELECT datname FROM pg_database WHERE datallowconn")]

    def create_database(self, name: str, character_set: str, collate: str) -> None:
        options = f" ENCODING {literal(character_set)} LC_CTYPE 'C'" if character_set else ""
        if character_set or collate:
            options += f" LC_COLLATE {literal(collate or 'C')}"
        # It gets its name last, so that an interruption leaves no database that is open to every user.
        query(
            f"DROP DATABASE IF EXISTS {DRAFT} WITH (FORCE)",
            f"CREATE DATABASE {DRAFT} TEMPLATE template0{options}",
            f"REVOKE ALL ON DATABASE {DRAFT} FROM PUBLIC",
        )
        # Whoever may connect may create tables.
        query("GRANT ALL ON SCHEMA public TO PUBLIC", database=DRAFT)
        query(f"ALTER DATABASE {DRAFT} RENAME TO {identifier(name)}")

    def delete_database(self, name: str) -> None:
        query(f"DROP DATABASE {identifier(name)} WITH (FORCE)")

    def users(self) -> dict[Account, list[str]]:
        rows = query(
            "SELECT rolname, ARRAY(SELECT datname::text FROM pg_database, aclexplode(datacl) AS acl"
            " WHERE acl.grantee = pg_roles.oid AND privilege_type = 'CONNECT') FROM pg_roles WHERE rolcanlogin"
        )
        return {(name, "%"): databases for name, databases in rows}

    def create_user(self, user: Account, password: str) -> None:
        with_password(f"CREATE ROLE {identifier(user[0])} LOGIN", password)

    def set_password(self, user: Account, password: str) -> None:
        with_password(f"ALTER ROLE {identifier(user[0])}", password)

    def rename_user(self, user: Account, new: Account) -> None:
        query(f"ALTER ROLE {identifier(user[0])} RENAME TO {identifier(new[0])}")

    def delete_user(self, user: Account) -> None:
        """Its tables stay, and go to a role that has no privileges for their functions to use."""
        role = identifier(user[0])
        query(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = {literal(user[0])}")
        for database in self.databases():
            query(f"REASSIGN OWNED BY {role} TO pg_database_owner", f"DROP OWNED BY {role}", database=database)
        query(f"DROP ROLE {role}")

    def set_access(self, user: Account, database: str, is_granted: bool) -> None:
        verb, preposition = ("GRANT", "TO") if is_granted else ("REVOKE", "FROM")
        query(f"{verb} ALL ON DATABASE {identifier(database)} {preposition} {identifier(user[0])}")

    def set_root(self, password: str | None) -> None:
        if password is None:
            query(f"ALTER ROLE {ROOT} NOLOGIN PASSWORD NULL")
        else:
            with_password(f"ALTER ROLE {ROOT} LOGIN", password)
