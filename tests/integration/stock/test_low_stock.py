"""The lists of products with low stock: few of them are found at once among many others, and none is ever missing."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.dao import indexes as index_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import low_stock as low_stock_rows
from store_manager.database import context
from store_manager.services.catalogue import low_stock, products
from store_manager.services.orders import items as order_items
from store_manager.services.orders import lifecycle, placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.placing import Item
from store_manager.services.shop import minimums
from store_manager.services.stock import balances, reservations, stock_lists
from store_manager.utils import parallel
from tests.support.database.statements import counted
from tests.support.shop import shops
from tests.support.shop.stock_api import Stockroom

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models import Product
    from store_manager.models.orders import Order

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture(autouse=True)
def _minimum_of_ten(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(minimums, "of_shop", lambda _: 10)


@pytest.fixture(autouse=True)
def _foreground(monkeypatch: pytest.MonkeyPatch) -> None:
    """What is taken off in the background is gone when a call returns."""
    monkeypatch.setattr(parallel, "run_in_background", lambda what: what())


def lists_of(product: Product) -> set[str]:
    scopes = (low_stock.OWN, *low_stock.STEPS)
    return {scope for scope in scopes if not index_rows.find_missing(low_stock_rows.rows_of(product, [scope]))}


def sell(product: Product, quantity: int) -> Order:
    return placing.place(Basket([Item(product.product_id, quantity)], shops.CURRENCY))


def find_low(below: int | None = None) -> set[UUID]:
    return {line.product.product_id for line in stock_lists.find_low(below=below, limit=100, cursor=None).items}


def test_a_product_is_listed_below_each_bound_and_only_there() -> None:
    new, plenty = shops.new_product(), shops.new_product(1_500, low_stock_at=200)
    assert lists_of(new) == {"own", "1", "10", "100", "1000"}
    assert lists_of(plenty) == set()
    sell(plenty, 501)
    assert lists_of(plenty) == {"1000"}
    sell(plenty, 800)
    assert lists_of(plenty) == {"own", "1000"}
    balances.adjust(plenty.product_id, balances.Adjustment(delta=-190, reason="LOST"))
    assert lists_of(plenty) == {"own", "10", "100", "1000"}
    products.retire(plenty.product_id, None)
    assert lists_of(plenty) == set()


@pytest.mark.parametrize("below", [None, 1, 70, 1_000])
def test_a_low_product_is_found_at_once_behind_all_that_came_after_it(below: int | None) -> None:
    low = shops.new_product()
    for _ in range(7):
        shops.new_product(2_000)
    with counted() as stats:
        [found] = stock_lists.find_low(below=below, limit=1, cursor=None).items
    assert found.product.product_id == low.product_id
    assert stats.statements == 3, "the list, the product, its stock"


def test_a_sale_costs_one_statement_more_only_where_it_leads_below_a_bound() -> None:
    product, used = shops.new_product(12), []
    for _ in range(4):
        with counted() as stats:
            reservations.reserve(uuid4(), {product.product_id: 1}, found={product.product_id: product})
        used.append(stats.statements)
    assert used == [2, 2, 3, 2], "the balance and the conditional write"


def test_a_product_that_is_not_low_any_more_is_passed_over_and_taken_off(monkeypatch: pytest.MonkeyPatch) -> None:
    product = shops.new_product(12)
    order = sell(product, 5)
    assert product.product_id in find_low()
    lifecycle.cancel(order.head.order_id)
    with counted():
        assert product.product_id not in find_low()
    assert lists_of(product) == {"own", "10", "100", "1000"}, "it was listed a moment ago, perhaps for another sale"
    monkeypatch.setattr(low_stock_rows, "SETTLED_S", -1)
    with context.statements(stats=None):
        find_low()
    assert "own" in lists_of(product), "nobody knows whether this read has missed something"
    with counted():
        find_low()
        find_low(10)
    assert lists_of(product) == {"100", "1000"}


def test_a_late_deletion_hides_no_later_fall() -> None:
    product, at = shops.new_product(12), clocks.now()
    sell(product, 5)
    low_stock.remove_after_rise(product, "main", 0, 12, at)
    assert product.product_id in find_low()


def test_a_sale_that_knows_only_the_former_minimum_leaves_the_product_in_the_report(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    product, reserve = shops.new_product(60), reservations.reserve

    def raise_first(*args: Any, **options: Any) -> Any:
        products.change(product.product_id, {"low_stock_at": 50}, None)
        return reserve(*args, **options)

    monkeypatch.setattr(reservations, "reserve", raise_first)
    sell(product, 20)
    assert product.product_id in find_low()


def test_more_units_in_an_order_make_a_product_low_as_well() -> None:
    product = shops.new_product(12)
    order = sell(product, 1)
    order_items.change(order.head.order_id, [Item(product.product_id, 5)])
    assert product.product_id in find_low()


def test_goods_by_weight_are_low_below_ten_times_the_quantity_that_their_price_is_for() -> None:
    cheese, tea = shops.new_product(10_000, unit="g"), shops.new_product(1_000, unit="g", price_per=100)
    ribbon = shops.new_product(500, unit="mm", low_stock_at=500)
    ids = {product.product_id for product in (cheese, tea, ribbon)}
    assert not ids & find_low()
    for product in (cheese, tea):
        balances.adjust(product.product_id, balances.Adjustment(delta=-1, reason="LOST"))
    products.change(ribbon.product_id, {"low_stock_at": None}, None)
    assert ids <= find_low()


def find_low_at_north(api: Stockroom, query: str = "&counted=true") -> set[str]:
    page = api.call("GET", f"/stocks/reports/low-stock?location=north&limit=100{query}")
    return {line["product_id"] for line in page["stocks"]}


@pytest.mark.usefixtures("chain")
def test_a_branch_finds_its_low_stock_without_reading_the_other_products(
    app: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    api = Stockroom(app)
    few, fallen, raised, restored, plenty, uncounted = ids = [str(shops.new_product(50).product_id) for _ in range(6)]
    for key, units in ((few, 3), (fallen, 12), (raised, 20), (restored, 12), (plenty, 40)):
        api.adjust({"product_id": key}, units, "north")
    api.adjust({"product_id": fallen}, -12, "north", "LOST")
    for key in (raised, uncounted):
        api.call("PATCH", f"/products/{key}", low_stock_at=30)
    api.call("PATCH", f"/products/{restored}", tracked=False)
    api.adjust({"product_id": restored}, -5, "north", "LOST")
    api.call("PATCH", f"/products/{restored}", tracked=True)
    assert find_low_at_north(api) & set(ids) == {few, fallen, raised, restored}
    assert find_low_at_north(api, "&counted=true&below=1") & set(ids) == {fallen}
    assert find_low_at_north(api, "&counted=false") & set(ids) == {uncounted}
    assert find_low_at_north(api, "") & set(ids) == set(ids) - {plenty}
    assert not {str(key) for key in find_low()} & set(ids)
    monkeypatch.setattr(listing_rows, "walk", lambda *_, **__: pytest.fail("it reads all products"))
    assert few in find_low_at_north(api)


@pytest.mark.usefixtures("chain")
def test_what_an_older_release_let_run_low_at_a_branch_is_found_once_the_lists_are_filled(
    app: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    api = Stockroom(app)
    product_id = shops.new_product(50).product_id
    with monkeypatch.context() as older:
        older.setattr(low_stock, "add_before_fall", lambda *_: None)
        api.adjust({"product_id": str(product_id)}, 3, "north")
    assert str(product_id) not in find_low_at_north(api)
    low_stock.fill_newer_lists([product_id])
    assert str(product_id) in find_low_at_north(api)
