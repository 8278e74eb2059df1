"""Where backups are kept: a folder, or a bucket of an S3-compatible storage.

In both, a file gets its name only when it is complete. So an interrupted backup leaves the earlier ones as they are.
A bucket's file has its name before it is read back: see `unverified_files`.
"""

from __future__ import annotations

import functools
import hashlib
import html
import re
import shutil
from contextlib import contextmanager
from datetime import timedelta
from pathlib import Path
from typing import IO, TYPE_CHECKING

from store_manager import clocks
from store_manager.errors import SettingError
from store_manager.maintenance.backups import dated_backups, files
from store_manager.maintenance.backups.errors import BackupDiskMissing, BackupFailed, StorageFailed

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from obstore import ObjectMeta
    from obstore.store import ClientConfig, S3Credential

    from store_manager.settings import Settings

ABANDONED_S = 24 * 3600
"""A partial file that has not grown for this long belongs to a process that was killed."""

CHUNK_BYTES = 1 << 20
MAX_RETRIES = 3
MAX_QUOTED_CHARACTERS = 300

_ADDRESS = re.compile(r"s3://([A-Za-z0-9._-]+)(?:/(.*))?", re.IGNORECASE)
_NEEDED = ("backup_s3_endpoint", "backup_s3_access_key_id", "backup_s3_secret_access_key")
_LOGIN = "check BACKUP_S3_ACCESS_KEY_ID, BACKUP_S3_SECRET_ACCESS_KEY, and what that key may do in the bucket"
_UNTRUSTED = (
    "has a certificate that is not trusted, has expired, or is for another name: check BACKUP_S3_ENDPOINT, and name "
    "the authority that signed it in BACKUP_S3_TLS_CA"
)
_REASONS = {
    "RequestTimeTooSkewed": "refused the login, because this machine's clock is wrong",
    "AuthorizationHeaderMalformed|PermanentRedirect|redirect": "is in another region: check BACKUP_S3_REGION",
    "InvalidAccessKeyId|SignatureDoesNotMatch|401 Unauthorized|valid authentication": f"refused the login: {_LOGIN}",
    "403 Forbidden|privileges": f"refused the request: see whether the account has reached a cap, or else {_LOGIN}",
    "NoSuchBucket": "has no such bucket: create it, or correct the address",
    "NoSuchKey|404 Not Found": "has no such file",
    "error sending request|body error|timed out": "does not answer, or the connection was cut: check the network and "
    "BACKUP_S3_ENDPOINT",
}
"""What to tell the operator, by a pattern in the storage's error."""


class Folder:
    """A folder of this machine, or one that is mounted on it."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def __str__(self) -> str:
        return str(self.path)

    def address_of(self, name: str) -> str:
        """Return what `restore` takes to read this file."""
        return str(self.path / name)

    def list_names(self) -> list[str]:
        """Return the names of the files. A missing folder is not created: its disk may not be mounted."""
        try:
            return [one.name for one in self.path.iterdir() if one.is_file()]
        except OSError as error:
            kind = BackupDiskMissing if isinstance(error, FileNotFoundError) else StorageFailed
            raise kind(f"The folder {self} can't be read: {error.strerror or error}") from error

    def put(self, name: str, file: IO[bytes]) -> None:
        """Store a file, and read it back."""

        def check(partial: Path) -> None:
            with partial.open("rb") as stored:
                if _digest(_read_chunks(stored)) != _digest(_read_chunks(file)):
                    raise BackupFailed(f"{self.address_of(name)} was damaged on its way. Check the disk")

        with files.replacing(self.path / name, check) as target:
            file.seek(0)
            shutil.copyfileobj(file, target)

    @contextmanager
    def reading(self, name: str) -> Iterator[IO[bytes]]:
        """Yield a file for reading."""
        try:
            file = (self.path / name).open("rb")
        except OSError as error:
            raise StorageFailed(f"{self.address_of(name)} can't be read: {error.strerror or error}") from error
        with file:
            yield file

    def read_end(self, name: str) -> str:
        """Return the last bytes of a file, as `files.read_end` does, or nothing if it can't be read."""
        try:
            with (self.path / name).open("rb") as file:
                return files.read_end(file)
        except OSError:
            return ""

    def read_digest(self, name: str) -> str:
        """Return a text that changes with any byte of a file. It is empty if the file can't be read."""
        try:
            with (self.path / name).open("rb") as file:
                return _digest(_read_chunks(file)).hex()
        except OSError:
            return ""

    def delete(self, name: str) -> None:
        """Delete a file, if it is there."""
        try:
            (self.path / name).unlink(missing_ok=True)
        except OSError as error:
            raise StorageFailed(f"{self.address_of(name)} can't be deleted: {error.strerror or error}") from error

    def list_abandoned(self, keyspace: str) -> list[str]:
        """Return the partial files that killed backups of a keyspace have left."""
        partial = self.path.glob(f".{keyspace}-*{files.PARTIAL}")
        return [one.name for one in partial if clocks.system_time().timestamp() - one.stat().st_mtime > ABANDONED_S]


class Bucket:
    """A bucket, or a folder in it, such as `s3://backups/shop`."""

    def __init__(self, address: str, settings: Settings) -> None:
        """Raise `SettingError` if a setting is missing. Without credentials, obstore would ask a cloud for some."""
        from obstore.exceptions import BaseError  # noqa: PLC0415 - a shop without a bucket saves their memory
        from obstore.store import S3Store  # noqa: PLC0415

        self._errors: tuple[type[Exception], ...] = (BaseError, OSError)
        parts = _ADDRESS.fullmatch(address)
        if parts is None:
            raise SettingError(
                "The address of a storage must be like s3://BUCKET/FOLDER. Its URL belongs in BACKUP_S3_ENDPOINT",
                setting="BACKUP_TO",
            )
        if missing := [name.upper() for name in _NEEDED if not getattr(settings, name)]:
            raise SettingError(f"{address} needs these settings: {', '.join(missing)}", setting=missing[0])
        self._address, self._endpoint = address.rstrip("/"), settings.backup_s3_endpoint.rstrip("/")
        login: S3Credential = {
            "access_key_id": settings.backup_s3_access_key_id,
            "secret_access_key": settings.backup_s3_secret_access_key,
            "token": None,
            "expires_at": None,
        }
        options: ClientConfig = {
            "allow_http": self._endpoint.startswith("http://"),
            "connect_timeout": timedelta(seconds=10),
            "read_timeout": timedelta(minutes=5),
            "timeout": timedelta(hours=6),  # of a whole download
        }
        with self._explaining():
            if settings.backup_s3_tls_ca:
                options["root_certificate"] = Path(settings.backup_s3_tls_ca).read_bytes()
            connect = functools.partial(
                S3Store,
                parts[1],
                prefix=(parts[2] or "").strip("/") or None,
                endpoint=self._endpoint,
                region=settings.backup_s3_region,
                # These two outrank the AWS_ variables that the environment may have for other programs.
                config={"aws_endpoint_url_s3": self._endpoint},
                credential_provider=lambda: login,
                disable_bulk_delete=True,  # some storages lack it
                client_options=options,
                retry_config={"max_retries": MAX_RETRIES},
            )
            self._store, self._store_with_checksums = connect(), connect(checksum_algorithm="SHA256")

    def __str__(self) -> str:
        return self._address

    def address_of(self, name: str) -> str:
        """Return what `restore` takes to read this file."""
        return f"{self}/{name}"

    def list_names(self) -> list[str]:
        """Return the names of the files, without those in subfolders."""
        with self._explaining():
            return [one["path"].rpartition("/")[2] for one in self._store.list_with_delimiter()["objects"]]

    def put(self, name: str, file: IO[bytes]) -> None:
        """Upload a file in parts, and read it back. A file that comes back changed is deleted."""
        with self._explaining():
            self._upload(name, file)
            is_whole = _digest(self._download(name)) == _digest(_read_chunks(file))
        if not is_whole:
            self.delete(name)
            raise BackupFailed(f"{self.address_of(name)} was damaged on its way, and was deleted")

    @contextmanager
    def reading(self, name: str) -> Iterator[IO[bytes]]:
        """Yield a downloaded copy of a file."""
        with files.open_scratch() as file:
            with self._explaining():
                file.writelines(self._download(name))
            yield file

    def read_end(self, name: str) -> str:
        """Return the last bytes of a file, as `files.read_end` does."""
        with self._explaining():
            size = self._head(name)["size"]
            start = max(size - files.END_BYTES, 0)
            return bytes(self._store.get_range(name, start=start, end=size)).hex() if size else ""

    def read_digest(self, name: str) -> str:
        """Return the size and the ETag of a file. A storage guards its own bytes, and may charge for a download."""
        with self._explaining():
            head = self._head(name)
            return f"{head['size']} {head['e_tag']}"

    def delete(self, name: str) -> None:
        """Delete a file."""
        with self._explaining():
            self._store.delete(name)

    def list_abandoned(self, _keyspace: str) -> list[str]:
        """Return nothing: the parts of an interrupted upload are not files."""
        return []

    def _upload(self, name: str, file: IO[bytes]) -> None:
        """Upload with checksums, which Object Lock demands, and else without, because some storages refuse them."""
        try:
            file.seek(0)
            self._store_with_checksums.put(name, file, max_concurrency=2)
        except self._errors as error:
            if _find_reason(error):
                raise
            file.seek(0)
            self._store.put(name, file, max_concurrency=2)

    def _head(self, name: str) -> ObjectMeta:
        try:
            return self._store.head(name)
        except self._errors:
            self._store.get_range(name, start=0, end=1)  # a response to HEAD has no text, so this one tells the cause
            raise

    def _download(self, name: str) -> Iterator[bytes]:
        return map(bytes, self._store.get(name).stream(CHUNK_BYTES))

    @contextmanager
    def _explaining(self) -> Iterator[None]:
        errors: tuple[type[Exception], ...] = (*self._errors, ValueError)
        try:
            yield
        except errors as error:
            raise StorageFailed(f"The storage of {self} at {self._endpoint} {_explain(error)}") from error


Storage = Folder | Bucket


def is_remote(address: str) -> bool:
    """Tell whether an address names a storage, and not a path."""
    return "://" in address


def open_storage(address: str, settings: Settings) -> Storage:
    """Return the folder or bucket of an address, without reading it. Raises `SettingError`."""
    return Bucket(address, settings) if is_remote(address) else Folder(Path(address).expanduser())


def locate(address: str, settings: Settings) -> tuple[Storage, str | None]:
    """Return the storage of an address, and the file's name if the address names a file."""
    if is_remote(address):
        folder, _, name = address.rpartition("/")
        is_file = (name.endswith((".backup", ".age")) or dated_backups.is_increment(name)) and not folder.endswith("/")
        return (Bucket(folder, settings), name) if is_file else (Bucket(address, settings), None)
    path = Path(address).expanduser()
    return (Folder(path), None) if path.is_dir() or address.endswith("/") else (Folder(path.parent), path.name)


def _explain(error: Exception) -> str:
    """Return what the storage has said, if anything, and what to do about it."""
    reason = _find_reason(error)
    if words := _find_own_words(error):
        return f'says "{words}". It {reason}' if reason else f'failed, and says "{words}"'
    return reason or f"failed: {_summarize(error)[:MAX_QUOTED_CHARACTERS]}"


def _find_own_words(error: Exception) -> str:
    """Return the code and the message of an S3 error, or the text of a response in another form."""
    response = re.search(r"status code: \d{3}[^:]*: (.+)", _summarize(error))
    text = response[1] if response else ""
    fields = re.findall(r"<(?:Code|Message)>([^<]+)<", text)
    words = html.unescape(": ".join(fields) or re.sub(r"<[^>]*>", " ", text))
    return "".join(filter(str.isprintable, " ".join(words.split())))[:MAX_QUOTED_CHARACTERS]


def _find_reason(error: Exception) -> str | None:
    if "InvalidCertificate" in str(error):  # only the details tell it from a storage that does not respond
        return _UNTRUSTED
    return next((reason for pattern, reason in _REASONS.items() if re.search(pattern, _summarize(error))), None)


def _summarize(error: Exception) -> str:
    return " ".join(str(error).partition("\n\nDebug source")[0].split())


def _read_chunks(file: IO[bytes]) -> Iterator[bytes]:
    file.seek(0)
    return iter(lambda: file.read(CHUNK_BYTES), b"")


def _digest(chunks: Iterable[bytes]) -> bytes:
    digest = hashlib.sha256()
    for chunk in chunks:
        digest.update(chunk)
    return digest.digest()
