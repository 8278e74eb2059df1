"""`store-manager autostart`: writes the systemd unit that starts `store-manager run` with the machine."""

from __future__ import annotations

import os
import shlex
import shutil
import sys
from pathlib import Path

import click

from store_manager.cli import own_nodes
from store_manager.lab.nodes import MAX_NODES
from store_manager.settings.names import NAMES

UNITS = Path("/etc/systemd/system")
FIRST_LINE = "# Written by `store-manager autostart`.\n"

_UNIT = """\
[Unit]
Description=Store Manager
Wants=network-online.target
After=network-online.target time-sync.target
RequiresMountsFor={mounts}
StartLimitIntervalSec=0

[Service]
User={user}
WorkingDirectory={folder}
Environment={environment}
ExecStart={command}
Restart=always
RestartSec=15
SuccessExitStatus=143
# The store stops its nodes after its last request, and restarts a node that the kernel has killed.
KillMode=mixed
OOMPolicy=continue
LimitNOFILE=100000
AmbientCapabilities=CAP_NET_BIND_SERVICE
NoNewPrivileges=yes

[Install]
WantedBy=multi-user.target
"""


@click.command()
@click.option("--nodes", type=click.IntRange(1, MAX_NODES), help="Number of nodes; by default that of the shop here.")
@click.option(
    "--output",
    type=click.Path(dir_okay=False, path_type=Path),
    default=UNITS / "store-manager.service",
    show_default=True,
    help="The unit's file.",
)
def autostart(nodes: int | None, output: Path) -> None:
    """Write a systemd unit that starts the shop of this folder at boot, as the user who owns its data."""
    shops = own_nodes.list_shops()
    if nodes is None and len(shops) > 1:
        raise click.UsageError(f"This folder has shops of {' and '.join(map(str, shops))} nodes: choose with --nodes.")
    unit = _describe_unit(Path.cwd(), own_nodes.find_home().resolve(), nodes or (shops[0] if shops else 1))
    try:
        if output.exists() and not output.read_bytes().startswith(FIRST_LINE.encode()):
            raise click.ClickException(f"{output} was not written by this command. Remove it, or use --output")
        output.write_text(unit, encoding="utf-8")
    except OSError as error:
        raise click.ClickException(f"{output} can't be written ({error.strerror}). Use sudo, or --output") from error
    name = shlex.quote(output.name if output.parent == UNITS else str(output.resolve()))
    click.echo(f"Wrote {output}. Stop the store if it runs. Then start it, now and at every boot:\n")
    click.echo(f"    sudo systemctl daemon-reload && sudo systemctl enable --now {name}")
    if exported := sorted(name for name in NAMES if os.environ.get(name)):
        click.echo(f"\nThe unit reads .env, and not this terminal's settings: {', '.join(exported)}", err=True)


def _describe_unit(folder: Path, home: Path, nodes: int) -> str:
    program = shutil.which("store-manager", path=Path(sys.executable).parent) or str(Path(sys.argv[0]).absolute())
    if not f"{folder}{home}{program}".replace("\N{NO-BREAK SPACE}", " ").isprintable():
        raise click.ClickException("systemd takes no path with a control character. Rename the folder")
    # systemd refuses a program whose path has quotes or a backslash, but it takes such an argument.
    is_plain = not set(program) & set("'\"\\$")
    start = _quote(program) if is_plain else f"/usr/bin/env {_quote(program.replace('$', '$$'))}"
    chosen = {name: os.environ[name] for name in ("LAB_NETWORK", "LAB_CASSANDRA") if os.environ.get(name)}
    return FIRST_LINE + _UNIT.format(
        mounts=f"{_quote(str(folder))} {_quote(str(home))}",
        user=(home if home.exists() else folder).stat().st_uid,
        folder=str(folder).replace("%", "%%") + "/",  # systemd would drop a space at the end
        environment=" ".join(_quote(f"{name}={value}") for name, value in {"LAB_HOME": home, **chosen}.items()),
        command=f"{start} run --nodes {nodes}",
    )


def _quote(text: str) -> str:
    escaped = text.replace("\\", "\\\\").replace('"', '\\"').replace("%", "%%")
    return f'"{escaped}"'
