"""`store-manager autostart`: writes the systemd unit that starts `store-manager run` with the machine."""

from __future__ import annotations

import os
import shlex
import sys
from pathlib import Path

import click

from store_manager import machine_files
from store_manager.hosting.node.nodes import MAX_NODES
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system import login_folders, systemd
from store_manager.settings.names import NAMES


@click.command()
@click.option("--nodes", type=click.IntRange(1, MAX_NODES), help="Number of nodes; by default that of the shop here.")
@click.option(
    "--output",
    type=click.Path(dir_okay=False, path_type=Path),
    default=systemd.UNITS / systemd.NAME,
    show_default=True,
    help="The unit's file.",
)
def autostart(nodes: int | None, output: Path) -> None:
    """Write a systemd unit that starts the shop of this folder at boot, as the user who owns its data."""
    login_folders.require_open(Path.cwd(), machine_files.HOME.path, Path(sys.base_prefix))
    unit = systemd.describe(Path.cwd(), machine_files.HOME.path.resolve(), local_nodes.choose_nodes(nodes))
    systemd.write(unit, output)
    name = shlex.quote(output.name if output.parent == systemd.UNITS else str(output.resolve()))
    click.echo(f"Wrote {output}. Stop the store if it runs. Then start it, now and at every boot:\n")
    click.echo(f"    sudo systemctl daemon-reload && sudo systemctl enable --now {name}")
    if exported := sorted(name for name in NAMES if os.environ.get(name)):
        click.echo(f"\nThe unit reads .env, and not this terminal's settings: {', '.join(exported)}", err=True)
