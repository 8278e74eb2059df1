"""Keeps the owner's commands from stopping a store that an upgrade has in hand."""

from __future__ import annotations

import click

from store_manager.hosting.system import version_switch


def require_no_upgrade() -> None:
    """Raise ClickException while an upgrade, or other work that pauses the store, is under way in this folder."""
    if version_switch.is_work_under_way():
        raise click.ClickException(
            "An upgrade, an invitation or a rescue runs in this folder, so nothing was changed. Wait for it."
        )
    if version_switch.UNFINISHED.exists():
        raise click.ClickException("An upgrade was interrupted, so nothing was changed. `make upgrade` finishes it.")
