"""MariaDB: replication by global transaction ids, with a tenth of the volume kept for the binary log."""

import contextlib
import hashlib
import os
from typing import Any

import pymysql
from agent import logs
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

AGENT, REPLICATION, ROOT = "ringfort_agent", ("ringfort_replication", "%"), ("root", "%")
# The agent's statements stay out of the logs, and a user's sql_mode does not change how they are parsed.
SESSION = (
    "SET sql_log_off = 1, slow_query_log = 0, sql_mode = 'NO_AUTO_CREATE_USER', max_statement_time = 0,"
    f" lock_wait_timeout = {LOCK_SECONDS}"
)
FIRST_CLIENT_ERROR, LAST_CLIENT_ERROR = 2000, 2999


def identifier(name: str) -> str:
    return "`" + name.replace("`", "``") + "`"


def literal(value: object) -> str:
    if isinstance(value, str):
        return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'"
    return str(int(value) if isinstance(value, bool) else value)


def account(user: Account) -> str:
    return f"{literal(user[0])}@{literal(user[1])}"


def pattern(database: str) -> str:
    """A grant's database name has wildcards."""
    return database.replace("_", "\\_").replace("%", "\\%")


def identified(user: Account, password: str) -> str:
    """Only the password's hash reaches the server and its binary log."""
    digest = hashlib.sha1(hashlib.sha1(password.encode()).digest()).hexdigest().upper()
    return f"{account(user)} IDENTIFIED BY PASSWORD '*{digest}'"


def query(*statements: str, seconds: int = QUERY_SECONDS) -> list[Any]:
    """Returns the rows of the last statement."""
    try:
        connection = pymysql.connect(
            unix_socket=f"{RUN}/socket", user=AGENT, autocommit=True, init_command=SESSION, read_timeout=seconds
        )
    except pymysql.Error as error:
        raise unreachable(error) from None
    with contextlib.closing(connection), connection.cursor(pymysql.cursors.DictCursor) as cursor:
        try:
            for statement in statements:
                cursor.execute(statement)
        except pymysql.Error as error:
            is_lost = FIRST_CLIENT_ERROR <= error.args[0] <= LAST_CLIENT_ERROR
            raise Refusal("failed" if is_lost else "invalid", str(error.args[-1])) from None
        return list(cursor)


class Driver(Engine):
    def configure(self) -> list[str]:
        settings = {
            "innodb_buffer_pool_size": max(32 << 20, MEMORY_BYTES - (256 << 20) >> 1),
            "innodb_log_file_size": 32 << 20,
            "character_set_server": "utf8mb4",
            **self.settings,
            "datadir": DATA,
            "tmpdir": f"{DATA}/#tmp",
            "socket": f"{RUN}/socket",
            "pid_file": f"{RUN}/pid",
            "general_log_file": logs.path("general"),
            "slow_query_log_file": logs.path("slow_query"),
            "secure_file_priv": "/var/empty",
            "ignore_db_dirs": "#tmp",
            "key_buffer_size": 4 << 20,
            "aria_pagecache_buffer_size": 16 << 20,
            "skip_name_resolve": True,
            "server_id": int(hashlib.sha1(self.volume_id.encode()).hexdigest()[:8], 16) or 1,
            "log_bin": "binlog",
            "relay_log": "relay",
            "max_binlog_size": min(self.volume_bytes // 50, 256 << 20),
            "binlog_format": "ROW",
            "sync_binlog": 1,
            "innodb_flush_log_at_trx_commit": 1,
            "log_slave_updates": True,
            "log_bin_trust_function_creators": True,
            "skip_slave_start": True,
            "master_retry_count": 0,
            "read_only": not self.is_writable,
            **({"ssl_cert": CERTIFICATE, "ssl_key": KEY} if self.has_certificate else {}),
        }
        lines = [f"{name} = {literal(value)}\n" for name, value in settings.items()]
        replace(f"{RUN}/my.cnf", "[mariadbd]\n" + "".join(lines), USER)
        return ["/usr/sbin/mariadbd", f"--defaults-file={RUN}/my.cnf"]

    def probe(self) -> JSON:
        row = query(
            "SELECT @@gtid_binlog_pos AS position, EXISTS (SELECT 1 FROM information_schema.global_status"
            " WHERE variable_name = 'Slave_running' AND variable_value = 'ON') AS connected,"
            " EXISTS (SELECT 1 FROM mysql.global_priv WHERE user = 'root' AND host = '%') AS root",
            seconds=PROBE_SECONDS,
        )[0]
        return {"connected": bool(row["connected"]), "position": row["position"], "root_enabled": bool(row["root"])}

    def assume_role(self) -> bool:
        for replica in query("STOP SLAVE IO_THREAD", "SHOW SLAVE STATUS"):
            is_applying = self.is_writable and replica["Slave_SQL_Running"] == "Yes"
            if is_applying and not self.has_reached(replica["Gtid_IO_Pos"], QUERY_SECONDS - 5):
                raise Refusal("failed", "The replica is still applying changes before its promotion.")
        query("STOP SLAVE", "RESET SLAVE ALL", f"SET GLOBAL read_only = {literal(not self.is_writable)}")
        if self.primary:
            # Every member logs all that it applies, so its own log says where to go on, also in a fresh clone.
            query(
                "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos",
                f"CHANGE MASTER TO MASTER_HOST = {literal(self.primary)}, MASTER_USER = {literal(REPLICATION[0])},"
                f" MASTER_PASSWORD = {literal(self.secret)}, MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1,"
                # It still connects to a primary from release 1.0, which has no certificate.
                " MASTER_SSL = 1",
                "START SLAVE",
            )
        return True

    def adopt_secret(self) -> None:
        query(f"GRANT REPLICATION SLAVE ON *.* TO {identified(REPLICATION, self.secret)}")

    def apply(self, changes: JSON) -> None:
        values = {name: "DEFAULT" if value is None else literal(value) for name, value in changes.items()}
        query("DO 0", *(f"SET GLOBAL {name} = {value}" for name, value in values.items()))

    def reload_certificate(self) -> bool:
        if query("SELECT @@have_ssl AS ssl_state")[0]["ssl_state"] != "YES":
            return False
        query("FLUSH LOCAL SSL")
        return True

    def maintain(self) -> None:
        files = [file for file in os.scandir(DATA) if file.name.startswith("binlog.0") and file.is_file()]
        kept = 0
        for file in sorted(files, key=lambda file: file.name, reverse=True)[:-1]:
            kept += file.stat().st_size
            if kept > self.volume_bytes // 10:
                query(f"PURGE BINARY LOGS TO {literal(file.name)}", seconds=PROBE_SECONDS)
                return

    def has_reached(self, position: str, seconds: int = 0) -> bool:
        return bool(query(f"SELECT MASTER_GTID_WAIT({literal(position)}, {seconds}) = 0 AS reached")[0]["reached"])

    def databases(self) -> list[str]:
        return [row["Database"] for row in query("SHOW DATABASES")]

    def create_database(self, name: str, character_set: str, collate: str) -> None:
        options = f" CHARACTER SET {literal(character_set)}" if character_set else ""
        query(f"CREATE DATABASE {identifier(name)}{options}" + (f" COLLATE {literal(collate)}" if collate else ""))

    def delete_database(self, name: str) -> None:
        """Grants would outlive the database, and let their users create it again."""
        query(f"DROP DATABASE {identifier(name)}")
        for user, databases in self.users().items():
            if name in databases:
                self.set_access(user, name, False)

    def users(self) -> dict[Account, list[str]]:
        users: dict[Account, list[str]] = {}
        for row in query("SELECT User, Host, Db FROM mysql.global_priv LEFT JOIN mysql.db USING (User, Host)"):
            # A role has no host.
            if row["Host"]:
                databases = users.setdefault((row["User"], row["Host"]), [])
                databases += [row["Db"].replace("\\", "")] if row["Db"] else []
        return users

    def create_user(self, user: Account, password: str) -> None:
        query(f"CREATE USER {identified(user, password)}")

    def set_password(self, user: Account, password: str) -> None:
        query(f"ALTER USER {identified(user, password)}")

    def rename_user(self, user: Account, new: Account) -> None:
        query(f"RENAME USER {account(user)} TO {account(new)}")

    def delete_user(self, user: Account) -> None:
        query(f"DROP USER {account(user)}")

    def set_access(self, user: Account, database: str, is_granted: bool) -> None:
        verb, preposition = ("GRANT", "TO") if is_granted else ("REVOKE", "FROM")
        query(f"{verb} ALL ON {identifier(pattern(database))}.* {preposition} {account(user)}")

    def set_root(self, password: str | None) -> None:
        if password is None:
            query(f"DROP USER IF EXISTS {account(ROOT)}")
        else:
            query(
                f"GRANT ALL ON *.* TO {identified(ROOT, password)} WITH GRANT OPTION",
                f"REVOKE READ_ONLY ADMIN, SHUTDOWN, FILE ON *.* FROM {account(ROOT)}",
            )
