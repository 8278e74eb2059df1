"""`store-manager machines resume`: the shop goes on with this machine's data, although it was restored elsewhere."""

from __future__ import annotations

import click

from store_manager import machine_files
from store_manager.hosting.high_availability import discovery, member_state
from store_manager.hosting.run import resumed_data
from store_manager.hosting.setup import restore_step
from store_manager.hosting.system import version_switch
from store_manager.maintenance.backups import generations, marks
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.services.system import alarms
from store_manager.settings import load


def resume(*, yes: bool, keep_keys: bool) -> None:
    """Begin a generation above the one that has stopped this machine, or has raised its alarm."""
    settings, membership = load(), member_state.find()
    if (membership and not membership.has_node) or alarms.is_open(DataDamaged.code):
        raise click.ClickException("This machine was replaced, or has no sound data. So the shop can't go on here.")
    is_stopped = member_state.describe_supersession() is not None
    if not is_stopped and not alarms.is_open(marks.ALARM):
        raise click.ClickException("This machine has not found its shop restored elsewhere. Nothing was changed.")
    click.echo(
        "The shop goes on with this machine's data, which lack all that was entered on the restored machine. That "
        "machine stops when it finds this one. It keeps its data, and the same command resumes it."
    )
    if member_state.is_shared():
        click.echo(
            "This machine needs one of its two partners to sell. They follow it when they start. If both are "
            "lost, keep this store stopped, and run `store-manager machines rescue FILE` next."
        )
    if not keep_keys:
        click.echo("All access keys, devices and PINs are revoked. To keep those of this machine, add --keep-keys.")
    if not yes:
        click.confirm("Resume the shop here?", abort=True)
    resumed_data.mark(keep_keys=keep_keys)
    generations.begin(
        settings.cassandra_keyspace, restore_step.list_backup_files(settings), [discovery.read_superseding_time()]
    )
    machine_files.SUPERSEDED.delete()
    alarms.end(settings, marks.ALARM)
    if not is_stopped:
        _restart_store()
    click.echo("The shop is resumed as a newer generation. Start the store, unless it starts by itself.")


def _restart_store() -> None:
    """Pause a store that has gone on selling, because only a start makes its data safe."""
    version_switch.WORK.mkdir(exist_ok=True)
    version_switch.PAUSE.touch()
    with version_switch.locking(version_switch.PAUSE):
        if not version_switch.await_pause():
            raise click.ClickException("The shop is resumed, but its store did not pause. Restart it.")
