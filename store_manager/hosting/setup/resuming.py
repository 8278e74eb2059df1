"""`store-manager machines resume`: the shop goes on with this machine's data, although it was restored elsewhere."""

from __future__ import annotations

import click

from store_manager import machine_files
from store_manager.hosting.high_availability import discovery, member_state
from store_manager.hosting.setup import restore_step
from store_manager.maintenance.backups import generations, marks
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.services.system import alarms
from store_manager.settings import load


def resume(*, yes: bool) -> None:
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
    if not yes:
        click.confirm("Resume the shop here?", abort=True)
    generations.begin(
        settings.cassandra_keyspace, restore_step.list_backup_files(settings), [discovery.read_superseding_time()]
    )
    machine_files.SUPERSEDED.delete()
    alarms.end(settings, marks.ALARM)
    then = "Start the store, unless it starts by itself" if is_stopped else "The store backs up within five minutes"
    click.echo(f"The shop is resumed as a newer generation. {then}.")
