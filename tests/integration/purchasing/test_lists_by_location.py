"""A report on one shop reads only that shop's transfers and purchase orders."""

from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.models.locations import ALL
from store_manager.services.indexes.consignment_listings import scope_of
from store_manager.services.purchasing import queries
from tests.support.shop.purchasing import item, new_goods, purchase, transfer

pytestmark = pytest.mark.usefixtures("chain")


def send_goods(api, product, location):
    """Return the ids of open and closed transfers and purchase orders of a location."""
    bought, ordered = (purchase(api, item(product, 9, unit_cost="2.00"), location=location).sent() for _ in range(2))
    bought.post("arrivals", item(product, 9))
    lost, coming = (transfer(api, item(product, 2), to=location).sent() for _ in range(2))
    lost.post("closing", note="Broken")
    leaving = transfer(api, item(product, 8), source=location, to="main").sent()
    return {one.id for one in (bought, ordered, lost, coming, leaving)}


def test_a_shops_reports_have_the_same_figures_without_the_consignments_of_others(api, monkeypatch):
    supplier = api.call("POST", "/suppliers", name=uuid4().hex, lead_days=90)
    product = new_goods(20, supplier=supplier["name"])
    own, others = (send_goods(api, product, location) for location in ("north", "south"))
    today, find_many = clocks.now().date(), consignment_rows.find_many
    reports = {
        "/stocks/reports/value?": "total_in_transit",
        f"/stocks/reports/write-offs?from={today}&product_id={product}": "write_offs",
        f"/orders/reports/margins?from={today}&by=supplier": "margins",
        f"/reorder-suggestions?supplier_id={supplier['supplier_id']}": "suggestions",
        "/transfers?status=OPEN": "transfers",
    }

    def read(url):
        asked = set()
        monkeypatch.setattr(consignment_rows, "find_many", lambda ids: asked.update(ids := list(ids)) or find_many(ids))
        return api.call("GET", f"{url}&location=north")[reports[url]], asked

    with monkeypatch.context() as chain_wide:
        chain_wide.setattr(queries, "scope_of", lambda kind, state, _: scope_of(kind, state, ALL))
        from_all_lists = {url: read(url) for url in reports}
    for url, (expected, asked_before) in from_all_lists.items():
        found, asked = read(url)
        assert found == expected, url
        assert found not in ([], "0.00"), url
        assert (bool(asked & own), asked & others, bool(asked_before & others)) == (True, set(), True), url
