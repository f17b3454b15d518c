"""What the agent needs from an engine. Each folder in engines/ has a subclass named Driver."""

import os
import signal

from agent.rules import JSON, Refusal
from agent.volume import MOUNT

# The engine's user and group, its files on the volume, and a directory in memory for its socket and configuration.
USER = 100
DATA = f"{MOUNT}/engine"
RUN = "/run/engine"
CERTIFICATE, KEY = f"{RUN}/certificate.pem", f"{RUN}/key.pem"
MEMORY_BYTES = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
# A request must be answered within a minute.
QUERY_SECONDS = 50
PROBE_SECONDS = 15
# While a request waits for a lock, the next `status` waits too.
LOCK_SECONDS = 5

# A name and a host.
Account = tuple[str, str]


class Engine:
    """Names, passwords and settings have been checked against the declaration, and must still be quoted.

    A driver implements the methods of the capabilities that it declares. It raises a Refusal when the engine refuses.
    """

    stop_signal = signal.SIGTERM

    def __init__(self) -> None:
        self.volume_id = ""
        self.volume_bytes = 0
        self.settings: JSON = {}
        # The replication password, which a primary shares with its clones.
        self.secret = ""
        self.is_writable = True
        # The address to replicate from. It is empty for a primary, also after it has been demoted.
        self.primary = ""
        # Whether the files CERTIFICATE and KEY exist.
        self.has_certificate = False
        # The directory that gets the files of the log. It is empty unless they are archived.
        self.outbox = ""
        # In milliseconds since 1970: every commit until then is in a file that has left the outbox.
        self.archived_until: int | None = None
        # While the files in the inbox are replayed: the time to stop at, in milliseconds since 1970.
        self.recovery_target: int | None = None

    def configure(self) -> list[str]:
        """Writes the configuration files, and returns the command that runs the engine in the foreground."""
        raise NotImplementedError

    def before_start(self) -> None:
        """Changes files on the volume while the engine is not running."""

    def probe(self) -> JSON:
        """Runs a query. Returns "connected", "position" and "root_enabled"."""
        raise NotImplementedError

    def assume_role(self) -> bool:
        """Makes the running engine match `is_writable` and `primary`. Returns false if that takes a restart."""
        raise NotImplementedError

    def adopt_secret(self) -> None:
        """Makes a new primary accept `secret` from its replicas."""

    def apply(self, changes: JSON) -> None:
        """Changes settings of the running engine, after `configure`. None stands for the default."""
        raise NotImplementedError

    def reload_certificate(self) -> bool:
        """Makes the running engine use a new certificate, after `configure`. Returns false if that takes a restart."""
        raise NotImplementedError

    def begin_recovery(self) -> None:
        """Makes the next start replay the inbox. `probe` must fail until that is done."""
        raise NotImplementedError

    def flush(self) -> None:
        """Shortens the recovery of a snapshot that is about to be taken."""

    def maintain(self) -> None:
        """Runs every few seconds."""

    def has_reached(self, position: str) -> bool:
        raise NotImplementedError

    def databases(self) -> list[str]:
        return []

    def create_database(self, name: str, character_set: str, collate: str) -> None:
        raise NotImplementedError

    def delete_database(self, name: str) -> None:
        raise NotImplementedError

    def users(self) -> dict[Account, list[str]]:
        """The databases that each user has been granted."""
        raise NotImplementedError

    def create_user(self, user: Account, password: str) -> None:
        raise NotImplementedError

    def set_password(self, user: Account, password: str) -> None:
        raise NotImplementedError

    def rename_user(self, user: Account, new: Account) -> None:
        raise NotImplementedError

    def delete_user(self, user: Account) -> None:
        raise NotImplementedError

    def set_access(self, user: Account, database: str, is_granted: bool) -> None:
        raise NotImplementedError

    def set_root(self, password: str | None) -> None:
        """Enables the root user, or with None disables it."""
        raise NotImplementedError


def unreachable(error: Exception) -> Refusal:
    return Refusal("wrong_state", f"The engine does not answer: {error}")
