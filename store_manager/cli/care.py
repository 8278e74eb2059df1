"""`store-manager status`, `log`, `restart` and `uninstall`: options and output. `hosting.care` does the work."""

from __future__ import annotations

import shutil
import sys
import textwrap

import click

from store_manager import logs
from store_manager.cli import checking
from store_manager.hosting.care import installations, journal, removal, restarts
from store_manager.hosting.care.status import Status, examine

NEEDS_ATTENTION, DOES_NOT_SELL = 1, 3
MAX_WIDTH = 100


@click.command()
def status() -> None:
    """Say whether the shop of this folder sells, at which address, when it was backed up, and what needs attention.

    It exits with 0 if all is well, 1 if the shop sells but needs attention, and 3 if it does not sell or that is
    not known.
    """
    logs.configure("CRITICAL", "console")
    with checking():
        found = examine(installations.find())
    _show(found)
    if not found.sells:
        sys.exit(DOES_NOT_SELL)
    if found.attention:
        sys.exit(NEEDS_ATTENTION)


@click.command()
@click.option(
    "--lines", "-n", type=click.IntRange(0), default=50, show_default=True, help="How many of the last lines."
)
@click.option("--follow", "-f", is_flag=True, help="Go on showing new lines, until Ctrl-C.")
@click.option("--warnings", "only_warnings", is_flag=True, help="Show only warnings and errors.")
def log(lines: int, *, follow: bool, only_warnings: bool) -> None:
    """Show the last lines of the shop's log. It uses sudo if you may not read systemd's journal."""
    journal.show(installations.find(), lines, follow=follow, only_warnings=only_warnings)


@click.command()
@click.option("--force", is_flag=True, help="Restart even if the shop's other machines can't spare this one.")
def restart(*, force: bool) -> None:
    """Restart the store of this folder, or start a stopped one, and wait until it sells.

    It refuses during an upgrade, if a wrong setting would keep the store from starting, and if a shop of three
    machines can't spare this one. It exits with 1 if it refuses, or if the store does not come back.
    """
    logs.configure("CRITICAL", "console")
    installation = installations.find()
    has_come_back = restarts.restart(installation, force=force)
    _show(examine(installation))
    if not has_come_back:
        sys.exit(1)


@click.command()
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option("--gone", is_flag=True, help="Remove the units of a shop whose folder was deleted or moved instead.")
def uninstall(*, yes: bool, gone: bool) -> None:
    """Stop the shop of this folder, and remove the systemd units that were written for it.

    The data, the settings and the backups stay, and `setup` brings the shop back.
    """
    if gone:
        removal.remove_orphans(yes=yes)
    else:
        removal.uninstall(installations.find(), yes=yes)


def _show(found: Status) -> None:
    colour = ("yellow" if found.attention else "green") if found.sells else "red"
    click.secho(_wrap(found.headline), fg=colour, bold=True)
    if not (found.facts or found.attention):
        return
    click.echo()
    for name, value in found.facts.items():
        click.echo(f"  {name:<14}{value}")
    click.echo("\nNeeds attention:" if found.attention else "\nNothing needs attention.")
    for text in found.attention:
        click.echo(_wrap(text, "  - "))


def _wrap(text: str, bullet: str = "") -> str:
    """Break lines only for a terminal, so that a script finds each message in one line."""
    if not sys.stdout.isatty():
        return bullet + text
    return textwrap.fill(
        text,
        min(shutil.get_terminal_size().columns, MAX_WIDTH),
        initial_indent=bullet,
        subsequent_indent=" " * len(bullet),
        break_long_words=False,
        break_on_hyphens=False,
    )
