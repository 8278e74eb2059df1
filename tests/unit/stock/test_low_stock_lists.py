"""The lists of low stock without a database: sales while nodes are silent, and products that have ended."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import UUID

import pytest
from cassandra import ConsistencyLevel

from store_manager import clocks
from store_manager.dao import low_stock as low_stock_rows
from store_manager.dao import products as product_rows
from store_manager.dao import shared_writes
from store_manager.dao import stocks as stock_rows
from store_manager.dao.listings import Entry, Walk
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.claims import ResourceState
from store_manager.models.locations import MAIN
from store_manager.models.products import Product
from store_manager.models.stocks import StockPlace
from store_manager.services.catalogue import low_stock
from store_manager.services.shop import shop
from store_manager.services.shop.values import Shop
from store_manager.services.stock import stock_lists
from store_manager.utils import parallel
from tests.support.database.statements import counted

if TYPE_CHECKING:
    from collections.abc import Iterable


@pytest.fixture(autouse=True)
def _minimum_of_ten(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shop, "current", lambda: Shop(minimum_stock=10))


def make_product(number: int, state: str) -> Product:
    return Product(product_id=UUID(int=number), state=state, created_at=clocks.now())


@pytest.mark.parametrize("error", [DatabaseUnavailable, OutcomeUnknown])
def test_a_sale_goes_on_where_only_one_replica_of_a_list_answers(
    monkeypatch: pytest.MonkeyPatch, error: type[DatabaseUnavailable | OutcomeUnknown]
) -> None:
    written: list[tuple[str, int]] = []

    def fail(_: Any) -> None:
        raise error("too few replicas")

    monkeypatch.setattr(shared_writes, "run_batch", fail)
    monkeypatch.setattr(low_stock_rows.TABLE.add, "run", lambda scope, level, **_: written.append((scope, level)))
    product = make_product(1, ResourceState.ACTIVE)
    low_stock.add_before_fall(StockPlace(product.product_id), product, 12, 9)
    assert written == [("own", ConsistencyLevel.LOCAL_ONE), ("10", ConsistencyLevel.LOCAL_ONE)]


def test_the_stock_of_a_product_without_its_time_changes_as_any_other() -> None:
    product = Product(product_id=UUID(int=1), state=ResourceState.ACTIVE)
    with counted() as sent:
        low_stock.add_before_fall(StockPlace(product.product_id), product, 12, 9)
        low_stock.remove_after_rise(product, MAIN, 9, 12, clocks.now())
        low_stock.remove_outdated([product], low_stock.OWN, clocks.now())
    assert sent.statements == 0


def test_the_report_removes_a_retired_product_but_none_that_is_being_created(monkeypatch: pytest.MonkeyPatch) -> None:
    found = {
        one.product_id: one
        for one in map(
            make_product, (3, 2, 1), (ResourceState.ACTIVE, ResourceState.DRAFT, ResourceState.RETIRED), strict=False
        )
    }
    removed: list[UUID] = []

    def remove(entries: Iterable[Any], *_: Any, **__: Any) -> None:
        removed.extend(entry.key for entry in entries)

    monkeypatch.setattr(low_stock_rows, "walk", lambda *_, **__: Walk([Entry(str(key), key) for key in found], None))
    monkeypatch.setattr(low_stock_rows, "remove", remove)
    monkeypatch.setattr(product_rows, "find_many", lambda _: found)
    monkeypatch.setattr(stock_rows, "find_many", lambda _: {})
    monkeypatch.setattr(parallel, "run_in_background", lambda what: what())
    with counted():
        page = stock_lists.find_low(below=None, limit=10, cursor=None)
    assert [line.product.state for line in page.items] == [ResourceState.ACTIVE]
    assert [found[key].state for key in removed] == [ResourceState.RETIRED]
