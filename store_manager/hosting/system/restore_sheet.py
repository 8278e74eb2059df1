"""The sheet that an owner prints: all that is needed to restore the shop on a bare machine."""

from __future__ import annotations

import re
import shlex
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import __version__, clocks, machine_files
from store_manager.hosting import private_files
from store_manager.hosting.network import host_names, short_address
from store_manager.maintenance.backups import encryption, storages
from store_manager.maintenance.backups.errors import BackupInvalid

if TYPE_CHECKING:
    from store_manager.settings import Settings

PATH = machine_files.RESTORE_SHEET.path

BUCKET_QUESTIONS = {
    "BACKUP_S3_ENDPOINT": "The storage's URL",
    "BACKUP_S3_REGION": "Its region",
    "BACKUP_S3_ACCESS_KEY_ID": "The bucket's access key",
    "BACKUP_S3_SECRET_ACCESS_KEY": "The secret of that access key",
}
"""The sheet names each answer as the setup asks for it."""

_TEXT = """\
IF THE MACHINE OF {address} IS LOST
Store Manager {version}, {day}

Keep two copies away from the shop, and lock them up.
Whoever has this sheet can read the backups. Without it, nobody can.

To try this sheet, do steps 2 to 4 on a spare computer, and answer that it is
a trial. Do not give it the shop's address. The shop goes on selling.
Afterwards, type `make -C store-manager reset` on the spare computer, and put
any backup disk back on the shop's machine.

If one of three machines is left, it may have newer data. First type in its store's folder:
   .venv/bin/store-manager machines rescue ~/shop.backup

1. Leave the tablets as they are: they hold the latest sales.
2. Connect a machine to the shop's network. It needs Python 3.14, as in Ubuntu 26.04.{preparations}
3. Type:

   sudo apt-get install git make python3-venv iproute2 nano
   git clone {source} store-manager
   make -C store-manager setup ARGS={arguments}

4. Answer its questions. If the machine is really lost, it is no trial.
{answers}
5. On a tablet, open the till as on every day, such as from the home screen.{short_address}
   Scan the second QR code from there, and choose a new PIN.
6. In "Staff and devices", give new PINs, and make a code for each other tablet.
   The old access keys no longer work: make new ones, such as for a web shop.
7. Open the till on those in the same way, enter the code, and sign in.
8. Enter the deliveries since the backup again.
9. In the back office, open "After a restore", and apply the records.
10. Put your own lines, such as SMTP_HOST, back into .env, and restart.
"""


def quote_arguments(*arguments: str) -> str:
    """Return the value of make's ARGS, in a form that is easy to type from paper."""
    words = shlex.join(arguments)
    return shlex.quote(words) if re.search(r'["$`!\\]', words) else f'"{words}"'


def provide_key() -> tuple[str, str]:
    """Return a secret key and its public key. That of a sheet that is still here stays, because it may be printed."""
    return _find_key() or encryption.create_key()


def find_public_key() -> str | None:
    """Return the public key of the sheet, if one is here."""
    key = _find_key()
    return key[1] if key else None


def _find_key() -> tuple[str, str] | None:
    with suppress(FileNotFoundError, BackupInvalid):
        identity = encryption.parse_secret_keys(machine_files.RESTORE_SHEET.read_bytes())[0]
        return str(identity), str(identity.to_public())
    return None


def write(settings: Settings, secret_key: str) -> None:
    """Write the sheet, which only its owner reads. Raises DeploymentInvalid."""
    is_remote = storages.is_remote(settings.backup_to)
    answers = {label: getattr(settings, name.lower()) for name, label in BUCKET_QUESTIONS.items() if is_remote}
    answers["The backup's secret key"] = secret_key
    preparations = []
    if not host_names.is_announced(settings.store_address):
        preparations.append(f"Give it the address {settings.store_address} in your router.")
    if not is_remote:
        preparations.append(f"Connect the backups' disk. If it is a network share, mount it for {settings.backup_to}.")
    elif settings.backup_s3_tls_ca:
        preparations.append(f"Export BACKUP_S3_TLS_CA with the path of your copy of {settings.backup_s3_tls_ca}.")
    text = _TEXT.format(
        address=settings.store_address,
        version=__version__,
        day=f"{clocks.system_time():%Y-%m-%d}",
        preparations="".join(f"\n   {one}" for one in preparations),
        short_address=_mention_short_address(settings),
        source=_find_source(),
        arguments=quote_arguments("--restore", settings.backup_to),
        answers="".join(f"\n   {label}:\n   {answer}\n" for label, answer in answers.items()),
    )
    private_files.write(machine_files.RESTORE_SHEET, text)


def _mention_short_address(settings: Settings) -> str:
    return (
        f"\n   Or type {short_address.url_of(settings)} into its browser." if short_address.is_wanted(settings) else ""
    )


def _find_source() -> str:
    """Return the address that this program was cloned from, without a password."""
    command = ["git", "-C", str(Path(__file__).parents[3]), "config", "--file", ".git/config", "remote.origin.url"]
    with suppress(OSError, subprocess.CalledProcessError):
        url = subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()  # noqa: S603
        return shlex.quote(re.sub(r"^(https?://)[^/]*@", r"\1", url))
    return "ADDRESS-OF-THE-REPOSITORY"
