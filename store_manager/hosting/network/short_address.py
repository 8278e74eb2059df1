"""The shop's name without a port, as people type it: the browser then asks port 80."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from store_manager import machine_files
from store_manager.hosting.network import ports

if TYPE_CHECKING:
    from store_manager.settings import Settings

NAME = "SHORT_ADDRESS"
PORT = 80


def choose(settings: Settings) -> dict[str, str]:
    """Return the setting that turns it on, unless the owner has decided already.

    It stays off if another program has the port, because the store could take it from that program at the next boot.
    """
    if settings.short_address or _is_shops_own_port(settings):
        return {}
    if ports.has_listener(settings.http_host, PORT):
        click.echo(f"Warning: another program uses port {PORT}. {describe_loss(settings)}", err=True)
        return {}
    return {NAME: "on"}


def is_wanted(settings: Settings) -> bool:
    """Tell whether `run` has to try the port."""
    return bool(settings.store_address) and settings.short_address == "on" and not _is_shops_own_port(settings)


def is_served(settings: Settings) -> bool:
    """Tell whether the running store of this folder has got the port."""
    return is_wanted(settings) and machine_files.SHORT_ADDRESS_SERVED.path.exists()


def url_of(settings: Settings) -> str:
    """Return the short address, whether it works or not."""
    return f"http://{settings.store_address}/"


def find_first_page(settings: Settings) -> str:
    """Return the shortest address at which the running store has its first page."""
    return url_of(settings) if is_served(settings) else settings.first_page_url


def describe_loss(settings: Settings) -> str:
    """Say what it means that the store does not have the port."""
    return f"So the name alone does not lead to the shop: devices need {settings.store_url}/ in full."


def _is_shops_own_port(settings: Settings) -> bool:
    return PORT in (settings.http_port, settings.first_page_port)
