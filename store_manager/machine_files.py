"""Every file and folder that the store keeps on its machine, apart from Cassandra's own and the systemd unit.

The second half of this file declares each one: its folder, its name, its format, whether it `is_durable`, and when
`store-manager reset` removes it. Other modules read, write and delete through these declarations. Only a bare
`Entry` has no format here, because other code writes it. Its comment says which.

Older and newer versions read the same files, so a path or a format must not change.
"""

from __future__ import annotations

import json
import os
import shutil
import zlib
from dataclasses import KW_ONLY, dataclass, replace
from datetime import datetime
from enum import Enum, auto
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Self, TextIO

from store_manager.utils import durable_files
from store_manager.utils.clock_records import ClockRecord

if TYPE_CHECKING:
    from collections.abc import Callable


HOME_VARIABLE = "LAB_HOME"
DEFAULT_HOME = Path(".lab")


class Reset(Enum):
    """When `store-manager reset` removes a file or folder. It takes these steps from top to bottom, for each shop."""

    WITH_NODES = auto()
    """It is the folder of the shop's nodes. `LocalCluster.destroy` removes it, because that needs their lock."""
    WITH_MEMBERSHIP = auto()
    """It goes when the machine leaves its shop's machines. Resetting the shop of one node does that."""
    WITH_ONE_NODE_SHOP = auto()
    WITH_SHOP = auto()
    """Its name has a number of nodes, and it goes with the shop of that number."""
    WITH_LAST_SHOP = auto()
    """It goes once the machine has no shop left."""

    WITH_FOLDER = auto()
    """It has no step of its own. It goes if its folder goes, and else it stays."""
    NEVER = auto()


# The formats


@dataclass(frozen=True)
class Format[ValueT]:
    """How a value stands in a file. `read` raises OSError, and ValueError if the content is damaged."""

    read: Callable[[Path], ValueT]
    encode: Callable[[ValueT], str]


def _read_text(path: Path) -> str:
    return path.read_text(encoding="utf-8")


def _read_lenient_text(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")


def _read_lines(path: Path) -> list[str]:
    return _read_lenient_text(path).splitlines()


def _encode_sorted_lines(lines: list[str]) -> str:
    return "".join(f"{line}\n" for line in sorted(set(lines)))


def _read_time(path: Path) -> datetime:
    moment = datetime.fromisoformat(_read_lenient_text(path))
    if moment.tzinfo:
        raise ValueError("The time has a zone.")
    return moment


def _read_json(path: Path) -> Any:
    return json.loads(path.read_bytes())


def _read_checked_json(path: Path) -> Any:
    checksum, _, text = path.read_bytes().partition(b" ")
    if int(checksum) != zlib.crc32(text):
        raise ValueError("The checksum is wrong.")
    return json.loads(text)


def _encode_checked_json(values: dict[str, Any]) -> str:
    text = json.dumps(values, sort_keys=True)
    return f"{zlib.crc32(text.encode())} {text}"


def _read_clock_record(path: Path) -> ClockRecord:
    record = ClockRecord.read(path)
    if record is None:
        raise ValueError("The record is missing or damaged.")
    return record


TEXT = Format[str](_read_text, str)
LENIENT_TEXT = Format[str](_read_lenient_text, str)
"""A damaged byte is read as a replacement character."""
LINES = Format[list[str]](_read_lines, "\n".join)
SORTED_LINES = Format[list[str]](_read_lines, _encode_sorted_lines)
"""Each line stands once."""
COUNT = Format[int](lambda path: len(_read_lenient_text(path)), lambda count: "|" * count)
"""A number, as so many characters: 3 is `|||`."""
TIME = Format[datetime](_read_time, datetime.isoformat)
"""Naive UTC, such as `2027-01-02T03:00:00`."""
JSON = Format[dict[str, Any]](_read_json, json.dumps)
"""The fields of a dataclass. The declaration names that class, which belongs to a higher layer."""
INDENTED_JSON = Format[dict[str, Any]](_read_json, partial(json.dumps, indent=2))
CHECKED_JSON = Format[dict[str, Any]](_read_checked_json, _encode_checked_json)
"""The CRC-32 of the JSON, a space, and the JSON."""
CLOCK_RECORD = Format[ClockRecord](_read_clock_record, ClockRecord.encode)


# The kinds of files and folders


@dataclass(frozen=True)
class Entry:
    """A file or folder. A name with `{}` stands for several, and `named` chooses one."""

    folder: Folder | Path
    name: str
    _: KW_ONLY
    reset: Reset

    @property
    def path(self) -> Path:
        """Where it is now. The home is looked up each time, because a process may change it."""
        return self.find_path(None)

    def find_path(self, store_folder: Path | None) -> Path:
        """Return where it is for the store in a folder, or for None in the working directory."""
        if isinstance(self.folder, Path):
            return self.folder / self.name
        return self.folder.find_path(store_folder) / self.name

    def named(self, *parts: object) -> Self:
        """Return the one that has these parts in its name: `SHOP.named(3)` is `store-3`."""
        return replace(self, name=self.name.format(*parts))

    def inside(self, folder: Path) -> Self:
        """Return the one in this folder, such as the folder of a certain node."""
        return replace(self, folder=folder)

    def at(self, path: Path) -> Self:
        """Return the one whose path is known already."""
        return replace(self, folder=path.parent, name=path.name)

    def list_matches(self) -> list[Path]:
        """Return the existing paths that fit a name with wildcards."""
        folder = self.folder if isinstance(self.folder, Path) else self.folder.path
        return list(folder.glob(self.name))

    def delete(self) -> None:
        """Delete it, if it exists. Raises OSError."""
        self.path.unlink(missing_ok=True)


class Folder(Entry):
    """A folder. The code that fills it also makes its content durable."""

    def delete(self) -> None:
        """Delete as much of it as possible."""
        shutil.rmtree(self.path, ignore_errors=True)


class _StoreFolder(Folder):
    def find_path(self, store_folder: Path | None) -> Path:
        return store_folder or Path()


class _Home(Folder):
    def find_path(self, store_folder: Path | None) -> Path:
        return (store_folder or Path()) / (os.environ.get(HOME_VARIABLE) or DEFAULT_HOME)


class _AbsoluteFolder(Folder):
    """Its path is absolute, because it is written into settings and into Cassandra's configuration."""

    def find_path(self, store_folder: Path | None) -> Path:
        return super().find_path(store_folder or Path.cwd())


class Mark(Entry):
    """An empty file that says something by existing. A power cut may lose it."""


class Lock(Entry):
    """An empty file for `flock`. The lock ends with its process."""

    def open(self) -> TextIO:
        """Open the file, and create it if it is missing. Raises OSError."""
        return self.path.open("w")


@dataclass(frozen=True)
class File[ValueT](Entry):
    """A file with a value. If it `is_durable`, a power cut leaves the old or the new value, and else perhaps none."""

    format: Format[ValueT]
    _: KW_ONLY
    is_durable: bool

    def read(self) -> ValueT:
        """Return the value. Raises OSError, and ValueError if the content is damaged."""
        return self.format.read(self.path)

    def read_bytes(self) -> bytes:
        """Return the content, for a library that parses it. Raises OSError."""
        return self.path.read_bytes()

    def find(self) -> ValueT | None:
        """Return the value, or None if the file is missing, unreadable or damaged."""
        try:
            return self.read()
        except OSError, ValueError:
            return None

    def has_content(self, value: ValueT) -> bool:
        """Tell whether writing this value would leave every byte as it is."""
        try:
            return self.read_bytes() == self.format.encode(value).encode()
        except OSError:
            return False

    def write(self, value: ValueT) -> None:
        """Replace the value. Raises OSError, also if the folder is missing."""
        self._write_to(self.path, value, mode=0o644)

    def _write_to(self, path: Path, value: ValueT, mode: int) -> None:
        text = self.format.encode(value)
        if self.is_durable:
            durable_files.write(path, text, mode)
        else:
            path.write_text(text, encoding="utf-8", errors="replace")


@dataclass(frozen=True)
class PrivateFile[ValueT](File[ValueT]):
    """A file that only its owner reads. It is always durable, because only that way of writing sets the mode first."""

    def __post_init__(self) -> None:
        """Refuse a declaration that would let others read the file."""
        if not self.is_durable:
            raise ValueError(f"{self.name} is private, so it must be durable.")

    def write(self, value: ValueT) -> None:
        """Replace the value, and create the folder if it is missing. Raises OSError."""
        target = self.path.resolve()  # a link stays a link
        target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._write_to(target, value, mode=0o600)


class Note[ValueT](File[ValueT]):
    """A small file that all processes of the machine share. The store goes on if a failing disk does not take it."""

    def write(self, value: ValueT) -> None:
        """Replace the value, and create the folder if it is missing. Raises OSError."""
        self.path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        super().write(value)

    def write_or_log(self, value: ValueT) -> None:
        """Replace the value if it differs. A failure is only logged."""
        if self.find() == value:
            return
        try:
            self.write(value)
        except OSError as error:
            self._log_failure(error)

    def delete(self) -> None:
        """Delete the note if it can be read. A failure is only logged."""
        if self.find() is None:
            return
        try:
            super().delete()
        except OSError as error:
            self._log_failure(error)

    def _log_failure(self, error: OSError) -> None:
        import structlog  # noqa: PLC0415 - the health check imports this module, and must start quickly

        structlog.get_logger(__name__).warning("alarm_note_not_written", path=str(self.path), reason=error.strerror)


class AlarmNote(Note[str]):
    """A note that can stand in an environment variable instead, because a failing disk may turn read-only."""

    @property
    def _variable(self) -> str:
        return f"LAB_ALARM_{self.name}"

    def find(self) -> str | None:
        """Return the text of the file, else that of the variable, else None."""
        text = super().find()
        return os.environ.get(self._variable) if text is None else text

    def put_into_environment(self, text: str) -> None:
        """Keep the text for this process and its later children."""
        os.environ[self._variable] = text.replace("\0", "")

    def take_from_environment(self) -> None:
        """Undo `put_into_environment`."""
        os.environ.pop(self._variable, None)


# The store's folder, in which its commands run

STORE_FOLDER = _StoreFolder(Path(), "", reset=Reset.NEVER)
ENV_FILE = PrivateFile(STORE_FOLDER, ".env", TEXT, is_durable=True, reset=Reset.NEVER)
"""The settings. The owner edits it too, so `settings/env_files.py` parses it."""
RESTORE_SHEET = PrivateFile(STORE_FOLDER, "restore-sheet.txt", TEXT, is_durable=True, reset=Reset.NEVER)
"""The steps of a restore, with the backups' secret key, until the owner has shown her copy."""

# `hosting/system/version_switch.py` runs without this package, so it repeats these paths. A test compares them.
UPGRADE = Folder(STORE_FOLDER, ".upgrade", reset=Reset.NEVER)
NEXT_VERSION = Folder(UPGRADE, "next", reset=Reset.NEVER)
FORMER_VERSION = Folder(UPGRADE, "before", reset=Reset.NEVER)
PAUSE_LOCK = Lock(UPGRADE, "pause", reset=Reset.NEVER)
UPGRADE_LOCK = Lock(UPGRADE, "upgrading", reset=Reset.NEVER)
UNFINISHED_SWITCH = Entry(UPGRADE, "switch.py", reset=Reset.NEVER)
"""The script that finishes an interrupted switch. It makes its own copy durable."""

# The home

HOME = _Home(STORE_FOLDER, "", reset=Reset.NEVER)
"""The folder that LAB_HOME names, or else `.lab`."""
JARS = Folder(HOME, "jars", reset=Reset.NEVER)
"""The downloaded Cassandra, which all clusters share."""
JARS_LOCK = Lock(JARS, ".lock", reset=Reset.NEVER)
JAVA = Folder(JARS, "openjdk-{}-{}", reset=Reset.NEVER)
"""The downloaded Java, by the processor that it runs on, and by its version with its build."""
CLASS_ARCHIVE = Entry(JARS, "classes.jsa", reset=Reset.NEVER)
"""A node starts sooner if it exists. Java writes it for `hosting/lab/class_archive.py`, and a power cut may lose it."""
CLOCK_LOCK = Lock(HOME, ".clock.lock", reset=Reset.NEVER)
"""It keeps a second `run` away, also while the first has stopped its node."""
RESTORE_TRIAL = PrivateFile(HOME, "restore-trial", TEXT, is_durable=True, reset=Reset.WITH_LAST_SHOP)
"""It exists if the shop here is the trial of a restore. It names the backup."""
RESCUE_KEY = Entry(HOME, "rescue.key", reset=Reset.NEVER)
"""It opens a rescued shop without a restore sheet. `encryption.write_key_file` writes it once, and never over a key."""
BACKUPS_BEFORE_UPGRADE = Folder(HOME, "before-upgrade", reset=Reset.NEVER)
BACKUPS = Folder(HOME, "backups", reset=Reset.NEVER)
DEFAULT_BACKUPS = Folder(BACKUPS, "{}", reset=Reset.NEVER)
"""The backups of `run` without BACKUP_TO, by the name of the shop's folder, or else by the keyspace."""
SET_ASIDE_BACKUPS = Folder(BACKUPS, "{}.until-{}", reset=Reset.NEVER)
"""Such a folder of a store that has made way for a new one, by its name and the time."""
ENDING_LISTS = Folder(HOME, "erased", reset=Reset.NEVER)
"""This machine's copy of the list of erased customers and voided cards (`maintenance/backups/ending_lists.py`)."""
DATED_COPY = Folder(HOME, "copy-{}", reset=Reset.NEVER)
"""The shops as they were before an upgrade, by its time."""
SET_ASIDE_SHOP = Folder(HOME, "store-{}.until-{}", reset=Reset.NEVER)
"""A shop that has made way for a restore, by its number of nodes and the time."""
TRIAL_HOME = Folder(HOME, "upgrade-trial", reset=Reset.NEVER)
"""A copy of the shops, which is the home of an upgrade's check or of a rescue."""
TRIAL_FINDINGS = File(HOME, "findings", LINES, is_durable=False, reset=Reset.NEVER)
"""What the check of an upgrade has found. The check writes it into its own home."""

# The certificates by which devices trust the shop

CERTIFICATES = Folder(HOME, "certificates", reset=Reset.NEVER)
"""`setup` writes this path into STORE_CERTIFICATES. From then on, that setting says where the folder is."""
SHARED_CERTIFICATE = PrivateFile(CERTIFICATES, "{}.crt", TEXT, is_durable=True, reset=Reset.NEVER)
"""The file of a setting such as SMTP_TLS_CA, by that name in lowercase. A joining machine gets it from the shop."""
ADDRESS_CERTIFICATES = Folder(CERTIFICATES, "{}", reset=Reset.NEVER)
"""By the shop's address."""
FORMER_CERTIFICATES = Folder(CERTIFICATES, "{}.until-{}", reset=Reset.NEVER)
"""Those of a root that another one has replaced, with its key. By the address and the time."""
ROOT_CERTIFICATE = PrivateFile(ADDRESS_CERTIFICATES, "root.crt", TEXT, is_durable=True, reset=Reset.NEVER)
ROOT_KEY = PrivateFile(ADDRESS_CERTIFICATES, "root.key", TEXT, is_durable=True, reset=Reset.NEVER)
SERVER_CERTIFICATE = PrivateFile(ADDRESS_CERTIFICATES, "server.pem", TEXT, is_durable=True, reset=Reset.NEVER)
"""The server's certificate and its key. They are one file, so both are replaced at once."""

# A shop and its nodes. The clusters of `store-manager lab` have the same files.

CLUSTER = Folder(HOME, "{}", reset=Reset.NEVER)
"""Any cluster, by its name. `reset` removes only those that are a `SHOP`."""
SHOP = Folder(HOME, "store-{}", reset=Reset.WITH_NODES)
"""The cluster of `store-manager run`, by its number of nodes."""
CLUSTER_RECORD = File(SHOP, "cluster.json", JSON, is_durable=True, reset=Reset.WITH_FOLDER)
"""A `ClusterRecord`. Every start writes it."""
CLUSTER_LOCK = Lock(SHOP, ".lock", reset=Reset.WITH_FOLDER)
NO_SALES = Mark(SHOP, "no-sales", reset=Reset.WITH_FOLDER)
"""`run` leaves it if the shop has no order when it stops."""
RESUMED = File(SHOP, "resumed", JSON, is_durable=True, reset=Reset.WITH_FOLDER)
"""`machines resume` leaves it with its choice of `keep_keys`, until a start has made the data safe."""
CLOCK = PrivateFile(SHOP, "clock", CLOCK_RECORD, is_durable=True, reset=Reset.WITH_FOLDER)
REWRITING = Folder(SHOP, "rewriting", reset=Reset.WITH_FOLDER)
"""It exists while the data are rewritten after a clock rollback."""
REWRITTEN_ROWS = Entry(REWRITING, "rows.gz", reset=Reset.WITH_FOLDER)
"""The statements that fill the new node. After a power cut, the rewrite begins again."""
NODE_BEFORE_REWRITE = Folder(REWRITING, "former", reset=Reset.WITH_FOLDER)
REPLACED_NODE = Folder(REWRITING, "replaced", reset=Reset.WITH_FOLDER)
"""The same node, once the new one has all of its rows."""
FORMER_NODE = Folder(SHOP, "former-node-{}", reset=Reset.WITH_FOLDER)
"""A node that stays after such a rewrite, because it has snapshots. Its name ends with a random id."""
FORMER_NODE_LOG = Entry(SHOP, "former-node.log", reset=Reset.WITH_FOLDER)
"""Cassandra's log of the last node that a member has replaced by an empty one."""
OUTDATED_NODE = Folder(SHOP, "outdated-{}", reset=Reset.WITH_FOLDER)
"""The data of a member that has got a new copy, by the time."""
NODE = Folder(SHOP, "node{}", reset=Reset.WITH_FOLDER)
"""By its number. Cassandra's data, configuration and logs are in it."""
NODE_PROCESS = File(NODE, "process.json", JSON, is_durable=False, reset=Reset.WITH_FOLDER)
"""The `pid` of the node's process."""
NODE_STOPPED = Mark(NODE, "stopped", reset=Reset.WITH_FOLDER)
"""It exists while the node is stopped on purpose."""
NODE_INVENTORY = File(NODE, "inventory", CHECKED_JSON, is_durable=True, reset=Reset.WITH_FOLDER)
"""The sizes and checksums of the node's files, as a `_Listing` of `file_checksums.py`."""
DAMAGED_FILES = File(NODE, "damaged", SORTED_LINES, is_durable=True, reset=Reset.WITH_FOLDER)
"""The files that the last check has found damaged. It is empty, and not flushed, if only Cassandra has found damage."""

# What a machine knows of its shop's machines. It is outside the node's folder, which may be lost.

MACHINES = _AbsoluteFolder(HOME, "machines", reset=Reset.WITH_MEMBERSHIP)
# These two are removed in this order, and before their folder. So a crash leaves nothing that names a missing file.
CONNECTION = PrivateFile(MACHINES, "connection.env", TEXT, is_durable=True, reset=Reset.WITH_MEMBERSHIP)
"""The settings by which the nodes are reached now. They overrule `.env`."""
MEMBERSHIP = PrivateFile(MACHINES, "membership.json", INDENTED_JSON, is_durable=True, reset=Reset.WITH_MEMBERSHIP)
"""A `Membership`. It exists once the machine has invited or joined."""
MACHINE_STATES = File(MACHINES, "state.json", JSON, is_durable=True, reset=Reset.WITH_FOLDER)
"""The `Machines` as `run` last saw them, for its server."""
AUTHORITY = PrivateFile(MACHINES, "nodes.crt", TEXT, is_durable=True, reset=Reset.WITH_FOLDER)
"""The certificate that signs those of the machines and their nodes."""
AUTHORITY_KEY = PrivateFile(MACHINES, "nodes.key", TEXT, is_durable=True, reset=Reset.WITH_FOLDER)
MACHINE_KEY = PrivateFile(MACHINES, "machine.pem", TEXT, is_durable=True, reset=Reset.WITH_FOLDER)
NODE_KEY = PrivateFile(MACHINES, "node.pem", TEXT, is_durable=True, reset=Reset.WITH_FOLDER)
SUPERSEDED = PrivateFile(MACHINES, "superseded", LENIENT_TEXT, is_durable=True, reset=Reset.WITH_LAST_SHOP)
"""It exists once the machine has found the shop restored elsewhere. It has that restore's `RESTORED_AT`.

It also goes with its folder.
"""

# The alarms, and the other notes of a managed installation

NOTES = Folder(HOME, "alarms", reset=Reset.NEVER)
ALARM = AlarmNote(NOTES, "{}", LENIENT_TEXT, is_durable=False, reset=Reset.NEVER)
"""An open alarm, by its code. It has the detail."""
ALARM_MAILED = Note(NOTES, "{}.mailed", LENIENT_TEXT, is_durable=False, reset=Reset.NEVER)
"""It exists, empty, once the alarm of this code was mailed."""
LANGUAGE = Note(NOTES, "language", LENIENT_TEXT, is_durable=False, reset=Reset.NEVER)
"""The shop's language, for a mail without a database."""
DATABASE_OUTAGE = Mark(NOTES, "database-outage", reset=Reset.NEVER)
"""The journal has a warning that the database does not respond, and no line about the end of that."""
NODE_OUTAGE = Mark(NOTES, "node-outage", reset=Reset.NEVER)
"""The same for a node that has ended."""
SHORT_ADDRESS_SERVED = Mark(NOTES, "short-address", reset=Reset.NEVER)
"""The running store listens at port 80."""

SHOP_ADDRESS = Note(NOTES, "store-{}", LENIENT_TEXT, is_durable=False, reset=Reset.WITH_SHOP)
"""The address of the shop with this number of nodes. It shows that the shop had data, even if its folder is lost."""
SHOP_PORT = Note(NOTES, "port", LENIENT_TEXT, is_durable=False, reset=Reset.WITH_LAST_SHOP)
"""The port by which the tills know the shop: that of its first start, until `setup` confirms another one."""
WAS_MEMBER = Note(NOTES, "was-member", LENIENT_TEXT, is_durable=False, reset=Reset.NEVER)
"""It keeps `run` from starting an empty shop under the name of one that this machine has left. `reset` writes it."""
RESTORED_AT = Note(NOTES, "restored-at", LENIENT_TEXT, is_durable=True, reset=Reset.WITH_ONE_NODE_SHOP)
"""The time of the generation that this machine announces. It is text, because the machines sign and compare that."""
NEW_GENERATION = Note(NOTES, "new-generation", LENIENT_TEXT, is_durable=True, reset=Reset.WITH_LAST_SHOP)
"""A `Generation` that has begun and is not recorded yet. Its parent is unknown, so it has a fork for each one."""

AUDIT_DUE = Note(NOTES, "audit-due", TIME, is_durable=False, reset=Reset.NEVER)
AUDIT_ATTEMPTS = Note(NOTES, "audit-attempts", COUNT, is_durable=False, reset=Reset.NEVER)
"""How many scheduled audits have begun since an audit finished."""
ACCEPTED_FINDINGS = Note(NOTES, "accepted-findings", SORTED_LINES, is_durable=True, reset=Reset.NEVER)
"""The faults that the owner has accepted, which begin no alarm again."""

BACKUP_FOLDER = Note(NOTES, "backup-folder", LENIENT_TEXT, is_durable=False, reset=Reset.NEVER)
"""The folder that was last marked as the backups' storage."""
BACKUP_MOUNT_POINT = Note(NOTES, "backup-mount-point", LENIENT_TEXT, is_durable=False, reset=Reset.NEVER)
"""Where the disk of that folder was mounted."""
NEWEST_BACKUP_DIGEST = Note(NOTES, "backup-newest-digest", LENIENT_TEXT, is_durable=False, reset=Reset.NEVER)
"""The address of the newest backup, and on a second line its digest."""
BACKUP_DAMAGE_FOUND = Note(NOTES, "backup-damage-found", TIME, is_durable=False, reset=Reset.NEVER)

# Each line of these four is the address of a backup. Metadata entries of the same names tell the other machines.
NEWEST_BACKUP = Note(NOTES, "backup-newest", SORTED_LINES, is_durable=True, reset=Reset.NEVER)
BACKUP_BEFORE_AUDIT = Note(NOTES, "backup-audited", SORTED_LINES, is_durable=True, reset=Reset.NEVER)
BACKUP_BEFORE_PASSED_AUDIT = Note(NOTES, "backup-sound", SORTED_LINES, is_durable=True, reset=Reset.NEVER)
BACKUPS_KEPT_FOR_GOOD = Note(NOTES, "backups-kept", SORTED_LINES, is_durable=True, reset=Reset.NEVER)

DECLARED = {name: entry for name, entry in dict(globals()).items() if isinstance(entry, Entry)}
"""All of the above, by the names of their constants."""


def remove_marked(step: Reset, *name_parts: object) -> None:
    """Delete what is marked for a step of `reset`: first the files, in their declared order, and then the folders.

    `name_parts` fill the `{}` in their names. Raises OSError for a file that is no note.
    """
    marked = [entry.named(*name_parts) for entry in DECLARED.values() if entry.reset is step]
    files = [entry for entry in marked if not isinstance(entry, Folder)]
    folders = [entry for entry in marked if isinstance(entry, Folder)]
    for entry in (*files, *folders):
        entry.delete()
