"""PostgreSQL: streaming replication, with a tenth of the volume kept for replicas that are behind."""

import contextlib
import os
import signal
import time
from collections.abc import Iterator
from typing import Any

import psycopg2
from agent import archive
from agent.engine import (
    CERTIFICATE,
    DATA,
    KEY,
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
# With the service's 10 seconds between two looks at the outbox, a commit is archived within a minute.
ARCHIVE_SECONDS = 30
# A segment starts with a header of this many bytes.
SEGMENT_HEADER = 40
# archive_command: OUTBOX NAME PATH. An archive has one timeline, so it needs only segments.
ARCHIVE = """set -e
case $2 in *.*) exit 0 ;; esac
gzip -1 <"$3" >"$1/.part"
sync "$1/.part"
mv "$1/.part" "$1/$2"
sync "$1"
"""
# restore_command: NAME PATH. It waits for the segment, until it knows that none will come.
EXHAUSTED = f"{archive.INBOX}/exhausted"
RESTORE = f"""
case $1 in *.*) exit 1 ;; esac
cd {archive.INBOX}/files || exit 255
while :; do
    test -e ../end && ended=yes
    read -r _ last <../last || exit 255
    for file in *; do test "$file" '<' "$1" && rm -f "$file"; done
    if test -e "$1"; then gzip -d <"$1" >"{DATA}/$2" && exit 0 || exit 255; fi
    test "$1" '>' "$last" || exit 1
    if test "$ended"; then touch {EXHAUSTED}; exit 1; fi
    usleep 50000
done
"""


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

    def __init__(self) -> None:
        super().__init__()
        # The segments that are not archived yet: since when each is waited for, and the time that it completes.
        self.unarchived: dict[str, tuple[float, int]] = {}
        # The transactions as last seen, the segment that had their commits, and the last one put into the outbox.
        self.transactions = self.segment = self.last_archived = ""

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
            "ssl": self.has_certificate,
            "ssl_cert_file": CERTIFICATE,
            "ssl_key_file": KEY,
            "archive_mode": "on",
            "archive_command": f"sh {RUN}/archive {self.outbox} %f %p" if self.outbox else "true",
            "archive_timeout": ARCHIVE_SECONDS if self.outbox else 0,
            **self.recovery_settings(),
        }
        lines = [f"{name} = {literal(str(value))}\n".replace("\\", "\\\\") for name, value in settings.items()]
        replace(f"{RUN}/postgresql.conf", "".join(lines), USER)
        for name, content in (("hba.conf", ACCESS), ("archive", ARCHIVE), ("restore", RESTORE)):
            replace(f"{RUN}/{name}", content, USER)
        return ["/usr/lib/postgresql/15/bin/postgres", "-D", DATA, f"--config-file={RUN}/postgresql.conf"]

    def recovery_settings(self) -> JSON:
        """With a target, PostgreSQL exits if the log ends before a later commit, also because of a gap or damage.

        Only if it has asked for a segment after the last one does the next start go without the target.
        """
        if self.recovery_target is None:
            return {}
        seconds, milliseconds = divmod(self.recovery_target, 1000)
        target = time.strftime(f"%Y-%m-%d %H:%M:%S.{milliseconds:03}+00", time.gmtime(seconds))
        return {
            "restore_command": f"sh {RUN}/restore %f %p",
            "recovery_target_time": "" if os.path.exists(EXHAUSTED) else target,
            "recovery_target_timeline": "current",
            "recovery_target_action": "promote",
            "recovery_prefetch": "off",
            "hot_standby": False,
        }

    def begin_recovery(self) -> None:
        archive.clear(f"{DATA}/standby.signal")
        # PostgreSQL removes it when it is done.
        replace(f"{DATA}/recovery.signal", "", USER)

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

    def reload_certificate(self) -> bool:
        """`apply` has done it."""
        return True

    def maintain(self) -> None:
        """Finds out until when the archive has every commit."""
        if not self.outbox:
            return
        now, transactions, current, last = query(
            "SELECT (extract(epoch FROM now()) * 1000)::bigint, pg_current_snapshot()::text,"
            f" pg_walfile_name(pg_current_wal_insert_lsn() - {SEGMENT_HEADER}), last_archived_wal"
            " FROM pg_stat_archiver",
            seconds=PROBE_SECONDS,
        )[0]
        if transactions != self.transactions:
            self.transactions, self.segment = transactions, current
        self.last_archived = max(self.last_archived, last or "")
        # A commit takes its time a moment before others see it.
        self.unarchived[self.segment] = self.unarchived.get(self.segment, (time.monotonic(), 0))[0], now - 1000
        waiting = archive.names(self.outbox)
        for segment, (since, until) in sorted(self.unarchived.items()):
            if segment <= self.last_archived and not (waiting and waiting[0] <= segment):
                self.archived_until = until
                del self.unarchived[segment]
            elif segment == current and time.monotonic() - since > ARCHIVE_SECONDS:
                # archive_timeout passes over a segment that has only unimportant records.
                query("SELECT pg_switch_wal()", seconds=PROBE_SECONDS)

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
