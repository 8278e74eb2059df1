"""Encrypts backups in the format of `age`. The machine needs only public keys: a secret key is for a restore.

So the program `age --decrypt` opens a backup too. Encrypting needs room for two copies of the backup in /var/tmp, or
in TMPDIR.
"""

from __future__ import annotations

import hashlib
import os
import re
from types import SimpleNamespace
from typing import IO, TYPE_CHECKING

import pyrage
from pyrage.x25519 import Identity, Recipient

from store_manager.errors import SettingError
from store_manager.maintenance.backups.errors import BackupFailed, BackupInvalid, SecretKeyUnusable, StorageFailed

if TYPE_CHECKING:
    from collections.abc import Sequence
    from pathlib import Path

SUFFIX = ".age"

_FORMAT = b"age-encryption.org/"
_SECRET_KEY = re.compile(r"AGE-SECRET-KEY-1[0-9A-Z]*", re.IGNORECASE)


def create_key() -> tuple[str, str]:
    """Return a new secret key and its public key."""
    identity = Identity.generate()
    return str(identity), str(identity.to_public())


def write_key_file(file: Path, secret: str, public: str) -> None:
    """Write a secret key into a new file that only its owner reads. Raises `StorageFailed`."""
    try:
        with open(file, "x", encoding="utf-8", opener=lambda path, flags: os.open(path, flags, 0o600)) as stream:
            stream.write(f"# Decrypts the backups of Store Manager.\n# public key: {public}\n{secret}\n")
            stream.flush()
            os.fsync(stream)
    except FileExistsError as error:
        raise StorageFailed(f"{file} exists, and older backups may need it. Name another file") from error
    except OSError as error:
        raise StorageFailed(f"{file} can't be written: {error.strerror or error}") from error


def parse_public_keys(keys: Sequence[str]) -> list[Recipient]:
    """Return the recipients of a backup. Raises `SettingError` for a key with a wrong checksum."""
    try:
        return [Recipient.from_str(key) for key in keys]
    except pyrage.RecipientError as error:
        raise SettingError(
            "BACKUP_PUBLIC_KEYS has a mistyped key: copy it again from your key file", setting="BACKUP_PUBLIC_KEYS"
        ) from error


def parse_secret_keys(content: bytes) -> list[Identity]:
    """Return the secret keys in a key file, in any encoding that an editor writes. Raises `BackupInvalid`."""
    found = _SECRET_KEY.findall(content.replace(b"\0", b"").decode("latin-1"))
    if not found:
        raise SecretKeyUnusable("This is not a secret key. A secret key begins with AGE-SECRET-KEY-1")
    try:
        return [Identity.from_str(key.upper()) for key in found]
    except pyrage.IdentityError as error:
        raise SecretKeyUnusable("The secret key is mistyped or incomplete: compare it with your copy") from error


def is_encrypted(file: IO[bytes]) -> bool:
    """Tell whether a file has the format of `age`."""
    file.seek(0)
    return file.read(len(_FORMAT)) == _FORMAT


def encrypt(plain: IO[bytes], encrypted: IO[bytes], recipients: Sequence[Recipient]) -> None:
    """Encrypt a whole file, and check that it decrypts again. The check has a key of its own, which is never stored."""
    checking, decrypted = Identity.generate(), hashlib.sha256()

    def write(chunk: bytes) -> int:
        decrypted.update(chunk)
        return len(chunk)

    try:
        plain.seek(0)
        pyrage.encrypt_io(plain, encrypted, [*recipients, checking.to_public()])
        encrypted.seek(0)
        pyrage.decrypt_io(encrypted, SimpleNamespace(write=write, flush=lambda: None), [checking])
    except (pyrage.EncryptError, pyrage.DecryptError) as error:
        raise BackupFailed(f"The backup can't be encrypted: {error}") from error
    plain.seek(0)
    if decrypted.digest() != hashlib.file_digest(plain, "sha256").digest():  # type: ignore[call-overload]
        raise BackupFailed("The encrypted backup differs from the original. Check the disk")


def decrypt(encrypted: IO[bytes], plain: IO[bytes], keys: Sequence[Identity], name: str) -> None:
    """Decrypt a whole file, whose `name` is for messages. Raises `BackupInvalid`."""
    encrypted.seek(0)
    try:
        pyrage.decrypt_io(encrypted, plain, list(keys))
    except (pyrage.DecryptError, OSError) as error:
        if "No matching keys" in str(error):
            raise SecretKeyUnusable(f"{name} was encrypted for another key. Use the key file of this shop") from error
        if "os error" in str(error) or "Errno" in str(error):
            raise BackupInvalid(f"{name} can't be decrypted on this disk: {error}") from error
        raise BackupInvalid(f"{name} is truncated or damaged ({error}). Use another backup") from error
