"""`store-manager sample`: loads sample data."""

from __future__ import annotations

from contextlib import closing

import click

from store_manager import logs
from store_manager.database import connections
from store_manager.services.samples import first_start, full_shop
from store_manager.services.shop import regions
from store_manager.services.system import sites, upgrades
from store_manager.services.upkeep import currency_changes
from store_manager.settings import load


@click.command()
@click.option(
    "--full",
    is_flag=True,
    help="Load a whole shop: taxes, a till, 60 products with pictures, promotions, points, four weeks of sales, "
    "suppliers and an open purchase order. The store must have no settings, products or orders of its own.",
)
@click.option("--chain", is_flag=True, help="As --full, with two more shops, their stock and sales, and a transfer.")
def sample(*, full: bool, chain: bool) -> None:
    """Load five products, their stock and a customer. Existing data is not changed."""
    logs.configure("WARNING", "console")
    settings = load()
    with closing(connections.connect(settings)) as database:
        upgrades.require_servable()
        sites.require_active(settings)
        database.prepare()
        currency_changes.prepare(settings)
        currency = regions.currency_of(settings)
        is_whole = full or chain
        for line in (
            full_shop.load(currency, regions.timezone_of(settings), is_chain=chain)
            if is_whole
            else first_start.load(currency)
        ):
            click.echo(line)
