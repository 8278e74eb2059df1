"""Gives the owner the backups' secret key, and lets her prove that she has a copy away from this machine."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import machine_files
from store_manager.hosting.system import restore_sheet
from store_manager.maintenance.backups import encryption, restore_dialog
from store_manager.maintenance.backups.errors import SecretKeyUnusable
from store_manager.services.system import alarms, backup_keys, disks
from store_manager.utils import prompts

if TYPE_CHECKING:
    from store_manager.settings import Settings

QUESTION = "Type the secret key from your copy, or name the copy's file on another disk. Enter skips this"


def hand_over(settings: Settings) -> str | None:
    """Give the owner a new key, or that of the sheet here. Return its public key once she has shown her copy."""
    if settings.store_address and settings.backup_to and not restore_sheet.PATH.exists():
        restore_sheet.write(settings, encryption.create_key()[0])
    if restore_sheet.PATH.exists():
        return ask_for_sheet(settings, is_asking=True)
    if not prompts.can_erase():
        raise click.UsageError("A log could keep the secret key. Run this on a terminal, or name a FILE for the key.")
    secret_key, public_key = encryption.create_key()
    _show(secret_key)
    return ask_for_copy(settings, public_key, "Now show that your copy is right.")


def _show(secret_key: str) -> None:
    with prompts.private_screen():
        click.echo(f"The backups' secret key is shown only now:\n\n    {secret_key}\n")
        click.echo("Keep two copies away from this machine, such as on paper and in a password manager.")
        click.echo("Without it, nobody can restore an encrypted backup.\n")
        click.prompt("Press Enter when you have your copy", default="", show_default=False)


def ask_for_sheet(settings: Settings, *, is_asking: bool) -> str | None:
    """Return the public key of the sheet here once the owner has shown her copy, or None if she does not."""
    advice = f"Print or copy {restore_sheet.PATH.absolute()}, and keep it away from the shop. A restore needs it."
    public_key = ask_for_copy(settings, restore_sheet.find_public_key(), advice) if is_asking else None
    if public_key is None:
        click.echo(advice)
        click.echo("Then run `store-manager backup-key`. Backups are encrypted for a new sheet only after that.")
    return public_key


def ask_for_copy(settings: Settings, expected: str | None, advice: str) -> str | None:
    """Return the public key of the copy that the owner types or names, or None if she skips that."""

    def check(typed: str) -> str:
        if not typed:
            return ""
        if "/" in typed:
            return read_copy(settings, Path(typed).expanduser(), expected)
        return _match("".join(typed.split()).encode(), expected)

    return prompts.ask_privately(f"{advice}\n{QUESTION}", check, default="") or None


def read_copy(settings: Settings, file: Path, expected: str | None) -> str:
    """Return the public key of a copy in a file. Raises `SecretKeyUnusable` if that is no safe copy of the key."""
    try:
        content = restore_dialog.read_key(file)
    except OSError as error:
        raise SecretKeyUnusable(f"That file can't be read: {error.strerror}") from error
    if any(disks.are_same(str(file), str(folder)) for folder in (Path.cwd(), machine_files.HOME.path)):
        raise SecretKeyUnusable("That file is on the store's own disk, and would be lost with it. Use a USB stick")
    if settings.backup_to and disks.are_same(str(file), str(Path(settings.backup_to).expanduser())):
        raise SecretKeyUnusable("That file is on the backups' disk, so a thief would get both. Use another disk")
    return _match(content, expected)


def _match(content: bytes, expected: str | None) -> str:
    """Return the public half of a secret key. A key has a checksum, so a copy with a wrong character is refused."""
    public_keys = [str(key.to_public()) for key in encryption.parse_secret_keys(content)]
    if expected and expected not in public_keys:
        raise SecretKeyUnusable("This is another key than the new one. Use your newest copy")
    return expected or public_keys[0]


def finish() -> None:
    """Delete the sheet of a key that is now in use, and say what changes."""
    if restore_sheet.PATH.exists():
        machine_files.RESTORE_SHEET.delete()
        click.echo("The sheet is deleted. The backup's secret key is no longer on this machine.")
    alarms.discard(backup_keys.ALARM)
    click.echo("Your copy is right, so the next backups are encrypted for it.")
    click.echo("Earlier backups stay as they are until they expire: unencrypted, or for their own key.")
