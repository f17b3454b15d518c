"""The life of the engine: its volume, its role, and a thread that keeps it running."""

import collections
import os
import subprocess
import threading
import time
from collections.abc import Callable

from agent import archive, logs, process
from agent.endpoint import Endpoint
from agent.engine import CERTIFICATE, DATA, KEY, USER, Engine
from agent.rules import JSON, Declaration, Refusal
from agent.volume import Volume, replace, run

TEMPLATE = "/usr/share/engine-template"
MAX_TASKS = 8
ATTACH_SECONDS = 120
# An engine may wait forever for space on a full volume.
STOP_SECONDS, STOP_SECONDS_IF_FULL = 120, 10
MAINTENANCE_SECONDS = 5
MAX_BACKOFF_SECONDS = 30


def has_address() -> bool:
    with open("/proc/net/if_inet6") as addresses:
        return os.path.exists("/run/has-address") or any(line.split()[3] == "00" for line in addresses)


def new_label() -> str:
    return os.urandom(8).hex()


class Instance:
    """Slow work is queued as tasks for the thread, so that `status` is always answered."""

    def __init__(self, declaration: Declaration, engine: Engine, volume: Volume) -> None:
        self.declaration, self.engine, self.volume = declaration, engine, volume
        # As it is on the volume; empty until a prepared volume has been mounted.
        self.state: JSON = {}
        self.is_ready = False
        self._is_stopped = False
        self._problem = ""
        self._endpoint = Endpoint()
        self._process: subprocess.Popen[bytes] | None = None
        self._started_with: JSON = {}
        self._backoff = 0.0
        self._next_start = self._next_maintenance = 0.0
        self._tasks: collections.deque[tuple[str, Callable[[], None]]] = collections.deque()
        self._wakeup = threading.Event()
        # Held while the state or the process is changed.
        self._lock = threading.Lock()

    # Requests

    def submit(self, name: str, task: Callable[[], None]) -> None:
        if name in [queued for queued, _ in self._tasks.copy()][-1:]:
            return
        if len(self._tasks) >= MAX_TASKS:
            raise Refusal("wrong_state", "The agent is busy.")
        self._tasks.append((name, task))
        self._wakeup.set()

    @property
    def is_busy(self) -> bool:
        return bool(self._tasks)

    def status(self) -> JSON:
        state, message, found = "busy", "", {}
        if self._tasks:
            pass
        elif self._problem:
            state, message = "failed", self._problem
        elif self._is_stopped or not self.state:
            state = "stopped" if self._is_stopped else "waiting"
        elif self.is_ready and has_address():
            try:
                state, found = "running", self.engine.probe()
            except Refusal as error:
                state, message = "failed", str(error)
        return {
            "state": state,
            "message": message,
            "role": "primary" if self.engine.is_writable else "replica",
            "restart_required": self.needs_restart,
            "root_enabled": found.pop("root_enabled", False),
            "volume": self.volume.usage() if self.volume.is_mounted else None,
            "replication": found or None,
            "provision": self.state.get("provision", {}).get("label"),
            "archive": self._archive_status() if self.volume.is_mounted else None,
        }

    def _archive_status(self) -> JSON:
        # Read before the label, so that the progress of a new archive is never taken for that of the old one.
        until = self.engine.archived_until
        label = os.path.basename(self.engine.outbox) or None
        return {"label": label, "until": until, "now": int(time.time() * 1000), "pending": len(archive.pending())}

    @property
    def needs_restart(self) -> bool:
        settings = self.state.get("settings", {})
        return self._process is not None and any(
            parameter["restart_required"] and settings.get(name) != self._started_with.get(name)
            for name, parameter in self.declaration.parameters.items()
        )

    def configure(self, **fields: object) -> None:
        """Changes settings, logs or the provision. It also works while the engine is down, as after a bad setting."""
        if self._tasks or not self.state or not self.volume.is_mounted or not self._lock.acquire(timeout=20):
            raise Refusal("wrong_state", "The agent is busy or has no volume.")
        try:
            if self._process and not self.is_ready and not self._problem:
                raise Refusal("wrong_state", "The engine is starting.")
            previous = self.state
            try:
                self._apply({**previous, "floors": self._floors(previous), **fields})
                self.volume.save(self.state)
            except (Refusal, OSError):
                self._apply(previous)
                raise
        finally:
            self._lock.release()

    def provision(self, provision: JSON) -> None:
        # An archive that has been paused has a gap, so another one begins.
        resumes = provision["archives"] and not self.state.get("provision", {}).get("archives")
        fields = {"archive": new_label(), "archive_key": self.state.get("archive_key") or os.urandom(32).hex()}
        self.configure(provision=provision, **(fields if resumes else {}))

    def _floors(self, state: JSON) -> JSON:
        """The highest values so far of the settings that the data may depend on."""
        floors, settings = dict(state.get("floors", {})), state.get("settings", {})
        for name in settings:
            if self.declaration.parameters.get(name, {}).get("only_grows"):
                floors[name] = max(settings[name], floors.get(name, 0))
        return floors

    def _apply(self, state: JSON) -> None:
        old, provision = self.engine.settings, self.state.get("provision")
        self._load(state)
        if self.is_ready:
            new, parameters = self.engine.settings, self.declaration.parameters
            changed = [name for name in {*old, *new} if old.get(name) != new.get(name)]
            self.engine.configure()
            self.engine.apply({n: new.get(n) for n in changed if not parameters.get(n, {}).get("restart_required")})
            if provision != state.get("provision") and not self.engine.reload_certificate():
                self.submit("restart", self.restart)

    # Tasks

    def boot(self) -> None:
        if self.volume.find(0) and self.volume.is_formatted():
            self._open()

    def prepare(self, volume_id: str, source: str, settings: JSON, primary: str, more: JSON) -> None:
        """`more` may have a "provision" and a "recovery"."""
        if self.state.get("volume_id") == volume_id:
            return
        if self.state or not self.volume.find(ATTACH_SECONDS) or not self.volume.has_id(volume_id):
            raise Refusal("failed", f"The volume {volume_id} is not the guest's second disk.")
        if not self.volume.is_mounted and self.volume.is_formatted():
            self.volume.mount()
        found = self.volume.load() if self.volume.is_mounted else {}
        if (source == "empty") == bool(found):
            raise Refusal("failed", "The volume is not empty." if found else "The volume holds no database.")
        if not found:
            self._initialize()
        secret = found["secret"] if source == "replica" else os.urandom(16).hex()
        state: JSON = {"version": 1, "volume_id": volume_id, "settings": settings, "logs": [], "secret": secret}
        state |= {"floors": self._floors(found), "archive": new_label(), "archive_key": os.urandom(32).hex(), **more}
        # What a clone has of these belongs to its source.
        archive.clear(archive.OUTBOX, archive.INBOX)
        if recovery := more.get("recovery"):
            if found.get("archive") != recovery["label"]:
                raise Refusal("failed", "The backup does not belong to the archive.")
            state["recovery"] = {**recovery, "key": found["archive_key"]}
            archive.open_inbox(USER, recovery["first"])
            self.engine.begin_recovery()
        self.volume.save({**state, "is_new": not primary, "is_writable": not primary, "primary": primary})
        self.start()

    def _initialize(self) -> None:
        self.volume.unmount()
        self.volume.format()
        self.volume.mount()
        os.mkdir(DATA)
        os.chown(DATA, USER, USER)
        run("cp", "-r", f"{TEMPLATE}/.", DATA, user=USER)
        os.chmod(DATA, 0o700)
        os.sync()

    def start(self) -> None:
        if self._process:
            return
        if not self.volume.is_mounted and not self.volume.find(ATTACH_SECONDS):
            raise Refusal("failed", "The data volume is not attached.")
        if not self._open():
            raise Refusal("failed", "The volume has not been prepared.")

    def _open(self) -> bool:
        if not self.volume.is_mounted:
            self.volume.mount()
        state = self.volume.load()
        if not state or not self.volume.has_id(state["volume_id"]):
            self.volume.unmount()
            return False
        try:
            self.volume.grow()
        except Refusal as error:
            logs.note(f"The file system could not be grown: {error}")
        self._load(state)
        self._is_stopped, self._backoff = False, 0
        self._launch()
        return True

    def restart(self) -> None:
        self._terminate()
        self.start()

    def stop(self) -> None:
        self._is_stopped = True
        self._terminate()
        self.volume.unmount()

    def set_role(self, is_writable: bool, primary: str) -> None:
        """The role is saved first, so that a guest that is killed meanwhile comes back in it."""
        if not self.state or not self.volume.is_mounted:
            raise Refusal("wrong_state", "The volume is not mounted.")
        # An archive has one history, and a promotion begins another.
        label = new_label() if is_writable and not self.engine.is_writable else self.state.get("archive")
        self._save(is_writable=is_writable, primary=primary, archive=label)
        self.is_ready = False

    def _save(self, **fields: object) -> None:
        self.volume.save({**self.state, **fields})
        self._load({**self.state, **fields})

    def _load(self, state: JSON) -> None:
        self.state, engine = state, self.engine
        engine.settings = {**state["settings"], **{self.declaration.logs[n]["setting"]: True for n in state["logs"]}}
        engine.settings |= self._floors(state)
        engine.volume_id, engine.secret = state["volume_id"], state["secret"]
        engine.is_writable, engine.primary = state["is_writable"], state["primary"]
        engine.volume_bytes = self.volume.usage()["size_bytes"]
        provision = state.get("provision", {})
        if provision:
            replace(CERTIFICATE, provision["certificate"], USER)
            replace(KEY, provision["key"], USER)
        engine.has_certificate = bool(provision)
        engine.recovery_target = state["recovery"]["time"] if state.get("recovery") else None
        is_archiving = provision.get("archives") and engine.is_writable
        engine.outbox = f"{archive.OUTBOX}/{state['archive']}" if is_archiving else ""
        if engine.outbox:
            archive.make_directories(USER, archive.OUTBOX, engine.outbox)

    # The thread

    def run(self) -> None:
        while True:
            with self._lock:
                name, task = self._tasks[0] if self._tasks else ("", self._supervise)
                try:
                    if name:
                        logs.note(f"{name} begins")
                        self._problem = ""
                    task()
                except Exception as error:
                    self._fail(str(error) or repr(error))
                if name:
                    self._tasks.popleft()
                    continue
            self._wakeup.wait(0.2 if self._process and not self.is_ready and not self._problem else 1)
            self._wakeup.clear()

    def _fail(self, problem: str) -> None:
        if problem != self._problem:
            logs.note(problem)
        self._problem = problem

    def _supervise(self) -> None:
        now = time.monotonic()
        for name in self.declaration.logs:
            logs.trim(name)
        self._hold_endpoint()
        if not self._process:
            if self.state and not self._is_stopped and now >= self._next_start:
                # One exit is forgiven, so that a long crash recovery is not reported as a failure.
                self._problem = self._problem if self._backoff > 1 else ""
                self._launch()
        elif self._process.poll() is not None:
            self._backoff = min(MAX_BACKOFF_SECONDS, self._backoff * 2 or 1)
            self._fail(f"The engine has exited: {logs.last_lines('error')}")
            self._next_start = now + self._backoff
            self._terminate()
        elif not self.is_ready:
            self._settle()
        elif now >= self._next_maintenance:
            self._next_maintenance, self._problem = now + MAINTENANCE_SECONDS, ""
            try:
                self._limit_outbox()
                self.engine.maintain()
            except (Refusal, OSError) as error:
                logs.note(f"Maintenance has failed: {error}")

    def _hold_endpoint(self) -> None:
        address = self.state.get("provision", {}).get("address", "")
        try:
            self._endpoint.hold(address if self.engine.is_writable else "")
        except (Refusal, OSError) as error:
            logs.note(f"The primary's address could not be taken: {error}")

    def _limit_outbox(self) -> None:
        """If the service does not fetch the log, the archive ends before the database runs out of space."""
        is_full = archive.pending_bytes() > self.engine.volume_bytes // 10
        if is_full:
            logs.note("The log has not been fetched and takes a tenth of the volume. A new archive begins.")
            self._save(archive=new_label())
            self.engine.configure()
            self.engine.apply({})
        for path in (f"{archive.OUTBOX}/{label}" for label in archive.names(archive.OUTBOX)):
            if path != self.engine.outbox and (is_full or not archive.names(path)):
                archive.clear(path)

    def _settle(self) -> None:
        """Gives an engine that has begun to answer its role."""
        try:
            self.engine.probe()
        except Refusal:
            return
        if self.state.get("recovery"):
            self._save(recovery=None)
            archive.clear(archive.INBOX)
        if not self.engine.assume_role():
            return self.restart()
        if self.state["is_new"] and self.engine.is_writable:
            self.engine.adopt_secret()
            self._save(is_new=False)
        self.is_ready, self._problem, self._backoff = True, "", 0
        logs.note("The engine is running.")

    def _launch(self) -> None:
        self._started_with = self.state["settings"]
        self.engine.before_start()
        self._process = process.start(self.engine.configure())

    def _terminate(self) -> None:
        self.is_ready = False
        if self._process:
            self.volume.thaw()
            seconds = STOP_SECONDS_IF_FULL if self.volume.usage()["full"] else STOP_SECONDS
            process.stop(self._process, self.engine.stop_signal, seconds)
            self._process = None
