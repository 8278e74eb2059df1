"""The questions and messages of a restore, which `restore`, `run --restore` and `setup --restore` share."""

from __future__ import annotations

import sys
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from typing import TYPE_CHECKING

import click

from store_manager import logs
from store_manager.database import connections
from store_manager.maintenance.backups import encryption, fetching, generations, restoring, saving
from store_manager.maintenance.backups.errors import SecretKeyUnusable
from store_manager.maintenance.backups.files import OpenBackup
from store_manager.settings import load, trials
from store_manager.utils import prompts
from store_manager.utils.progress import showing_rows

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from pathlib import Path

    from store_manager.settings import Settings


MAX_SHOWN = 20
MAX_KEY_BYTES = 100_000


def restore(
    address: str, key: Path | None, confirm: tuple[str, ...], skip: tuple[str, ...], *, yes: bool, keep_keys: bool
) -> None:
    """Restore a backup into the keyspace of the settings. Ask first, unless `yes` is set."""
    logs.configure("ERROR", "console")
    settings = saving.with_long_timeouts(load())
    with ExitStack() as opened:
        backup = opened.enter_context(fetch(address, settings, key, yes=yes))
        with showing_rows("verifying the backup"):
            database = opened.enter_context(closing(connections.connect(settings)))
            planned = restoring.Restore(database, settings, backup, skip, confirmed=confirm)
        describe_backup(planned)
        if not yes:
            hosts = ", ".join(settings.cassandra_hosts)
            click.confirm(f"Restore it into keyspace {settings.cassandra_keyspace} on {hosts}?", abort=True)
        carry_out(planned, settings, confirm, skip, keep_keys=keep_keys)


@contextmanager
def fetch(address: str, settings: Settings, key: Path | None, *, yes: bool = False) -> Iterator[OpenBackup]:
    """Open the backup of an address. If it is encrypted and there is no key file, ask for the key."""
    shown = ExitStack()

    def show_progress() -> None:
        shown.enter_context(showing_rows("reading the backup"))

    def ask[T](question: Callable[..., T], *arguments: object) -> T:
        shown.close()  # the progress would be drawn over the question
        reply = question(*arguments)
        show_progress()
        return reply

    choose = find_chooser(yes=yes)
    with shown:
        show_progress()
        with fetching.fetch(address, settings, partial(ask, read_key, key), choose and partial(ask, choose)) as backup:
            shown.close()
            yield backup


def find_chooser(*, yes: bool) -> fetching.Chooser | None:
    """Return the question which generation to restore, if a person is there to answer it."""

    def choose(text: str, count: int) -> int:
        click.echo(text)
        return int(click.prompt("Which one has the shop's real sales?", type=click.IntRange(1, count)))

    return choose if prompts.has_terminal() and not yes else None


def read_key(key: Path | None) -> bytes:
    """Return the content of the key file, or else what is typed on the terminal."""
    if key is not None:
        with key.open("rb") as file:
            return file.read(MAX_KEY_BYTES)
    if not sys.stdin.isatty():
        raise SecretKeyUnusable("The backup is encrypted. Name the file with its secret key: --key FILE")
    return ask_for_key()


def ask_for_key() -> bytes:
    """Ask until a secret key is typed. It leaves the screen once it is accepted."""

    def check(typed: str) -> str:
        return str(encryption.parse_secret_keys("".join(typed.split()).encode())[0])

    return prompts.ask_privately("The backup's secret key", check).encode()


def describe_backup(planned: restoring.Restore) -> None:
    """Print which backup is about to be restored."""
    content = f"{planned.manifest.rows:,} rows of keyspace {planned.manifest.keyspace}"
    click.echo(f"{planned.backup}: {content} from {_began(planned)}, verified")
    if isinstance(planned.backup, OpenBackup) and (later := planned.backup.later_backup):
        click.echo(f"This is not the latest state. To get the later sales too, restore {later}")


def _began(planned: restoring.Restore) -> str:
    return f"{planned.manifest.began_at[:19].replace('T', ' ')} UTC"


def carry_out(
    planned: restoring.Restore, settings: Settings, confirm: tuple[str, ...], skip: tuple[str, ...], *, keep_keys: bool
) -> None:
    """Restore, and print what the operator has to do next. Raises `ClickException` if the audit finds errors."""
    with showing_rows() as report:
        restored = planned.run(report, keep_keys=keep_keys, confirmed=confirm)
    if settings.store_address and (continued := generations.read().id):  # else an older one could stop this shop
        generations.announce(continued)
    click.echo(f"Restored into keyspace {settings.cassandra_keyspace}. Audit: {len(restored.wrong):,} wrong")
    if skip:
        click.echo(f"These were left out: {', '.join(skip)}")
    if not trials.is_here():
        click.echo("\n".join(restored.told))
        click.echo(f"Enter all other changes since {_began(planned)} again")
    for finding in restored.wrong[:MAX_SHOWN]:
        click.echo(f"{finding.code} {finding.where}: {finding.what}", err=True)
    if restored.wrong:
        raise click.ClickException(
            "The store is restored, but the audit found errors. `store-manager audit` lists them"
        )
