"""`store-manager sample --full`: a whole shop with a clean audit, which a second run leaves as it is."""

from collections import Counter
from datetime import UTC
from decimal import Decimal

import pytest

from store_manager import clocks
from store_manager.dao import scans as scanned_rows
from store_manager.dao import suppliers as supplier_rows
from store_manager.database import context
from store_manager.errors import Conflict
from store_manager.models.consignments import PURCHASE_ORDER
from store_manager.services.catalogue import products, suppliers
from store_manager.services.money import points
from store_manager.services.purchasing import queries, transit
from store_manager.services.reports import roll_forward
from store_manager.services.reports.sales import DayRange
from store_manager.services.samples import catalogue, full_shop
from store_manager.services.shop import promotions, shop
from store_manager.services.stock import balances
from tests.support import audits, backups
from tests.support.database.keyspaces import own_keyspace, used
from tests.support.shop import shops

TABLES = (*backups.SOURCES, "shop_versions")


def check_the_books():
    """All stock is brought in before the first sale, with its value. Nothing is sold ahead or found."""
    today = clocks.now().date()
    first_sale = min(order.head.created_at for page in scanned_rows.scan_orders() for order in page.items).date()
    for start in (today, first_sale):
        with context.deadline(120):
            figures, rest = roll_forward.sum_stocks(DayRange(start, today, UTC), None, None)
        assert rest is None
        assert figures.amounts["opening"] >= figures.amounts["closing"] > 0
        assert not any(figures.amounts[name] for name in ("surpluses", "sold_ahead", "losses", "revaluations"))
        assert not any(figures.unknown_units.values())


def test_the_full_sample_is_loaded_once_and_never_into_a_real_shop(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own, used(own):
        real = shops.new_product(1, cost=Decimal(1))
        with pytest.raises(Conflict, match="its own settings, products or orders"):
            list(full_shop.load("CAD", UTC))
        assert shop.read().version == 0
        products.retire(real.product_id, None)

        interrupted = full_shop.load("CAD", UTC)
        next(line for line in interrupted if "catalogue" in line)
        backups.run(own, "sample", "--full")

        orders = [order for page in scanned_rows.scan_orders() for order in page.items]
        assert len(Counter(order.head.created_at.date() for order in orders)) > full_shop.DAYS
        assert {(order.head.status, order.terms.flags) for order in orders} == {("FULFILLED", ())}
        assert any(row.pricing and "QST" in row.pricing for order in orders for row in order.lines)
        for values, stock in catalogue.list_articles():
            [product] = products.find_page(limit=1, cursor=None, sku=values["sku"]).items
            assert getattr(balances.find(product.product_id), "on_hand", None) == stock
        [pack] = products.find_page(limit=1, cursor=None, sku=catalogue.PACK["sku"]).items
        assert products.get(pack.pack_of).sku == catalogue.PACK_BASE
        assert len({order.name_for("PENDING") for order in orders}) == 3
        assert {one.name for order in orders for one in order.terms.promotions} == {
            "Gel pens, 3 for 2",
            "Tea and honey",
        }
        assert all(points.read_value(order.head.user_id) > 0 for order in orders if order.head.user_id)
        assert not any(one.categories or one.families for one in shop.read().promotions)
        assert audits.find_wrong() == []
        check_the_books()

        shop.change({"loyalty": None})
        promotions.delete(shop.read().promotions[0].promotion_id)
        before = backups.dump(database, own, TABLES)
        assert "exist already" in backups.run(own, "sample", "--full")
        assert backups.dump(database, own, TABLES) == before

        [purchase] = queries.list_open(PURCHASE_ORDER)
        assert (purchase.head.status, purchase.head.supplier_name) == ("SENT", "Rivière Paper")
        assert supplier_rows.find(suppliers.id_of("Bureau Nord"))

        backups.run(own, "sample", "--chain")
        orders = [order for page in scanned_rows.scan_orders() for order in page.items]
        assert {(order.location, order.terms.flags) for order in orders} == {
            ("main", ()),
            ("laval", ()),
            ("quebec", ()),
        }
        assert [till.location for till in shop.read().tills] == ["main", "laval", "quebec"]
        assert sum(transit.count_incoming("laval").values()) == 66
        assert audits.find_wrong() == []
        check_the_books()

        before = backups.dump(database, own, TABLES)
        assert "exist already" in backups.run(own, "sample", "--full", "--chain")
        assert backups.dump(database, own, TABLES) == before


def test_a_sample_that_is_finished_later_offers_nothing_beside_an_owners_product(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own, used(own):
        next(full_shop.load("CAD", UTC))
        shops.new_product(1)
        next(line for line in full_shop.load("CAD", UTC) if "supplier" in line)
        assert (shop.read().loyalty, shop.read().promotions) == (None, ())
