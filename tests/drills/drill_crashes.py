"""Servers that place orders, killed at each of their statements: real processes, not played ones as in the tests."""

from __future__ import annotations

from typing import TYPE_CHECKING

from tests.support.database.keyspaces import own_keyspace, used
from tests.support.load.dying_servers import Shop, place_in_dying_servers

if TYPE_CHECKING:
    from store_manager.database.connections import Database
    from store_manager.settings import Settings


def test_placing_an_order(database: Database, settings: Settings) -> None:
    with own_keyspace(database, settings) as own, used(own):
        shop = Shop(own, database)
        place_in_dying_servers(shop, shop.kill_at_each_statement)
