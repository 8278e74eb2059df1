"""`store-manager sample`: loads sample data."""

from __future__ import annotations

from contextlib import closing

import click

from store_manager import logs
from store_manager.database import connections
from store_manager.services.indexes import former_words
from store_manager.services.upkeep import samples
from store_manager.settings import load


@click.command()
def sample() -> None:
    """Load a few products, their stock and a customer; existing ones are not changed."""
    logs.configure("WARNING", "console")
    settings = load()
    with closing(connections.connect(settings)) as database:
        database.prepare()
        former_words.read_state()
        for line in samples.load(settings.store_currency):
            click.echo(line)
