"""What a shop types and exports: other spellings, empty lists, and reports without taxes."""

import pytest

from store_manager import clocks
from tests.support.shop.sale_items import CARD, balance_of, new_item

pytestmark = pytest.mark.usefixtures("database")


@pytest.mark.parametrize("method", ["store credit", " Store-Credit", "StoreCredit"])
def test_a_refund_as_store_credit_can_be_spent_however_it_is_spelt(api, method):
    item = new_item()
    sale = api.sell(item)
    api.on(sale, "returns", items=[item], method=method)
    assert api.sell(item, payments=[{"store_credit": sale["order_id"]}])["status"] == "FULFILLED"


def test_a_refund_to_a_gift_card_needs_its_code_however_it_is_spelt(api):
    item, code = new_item("10.00"), api.new_card("5.00")
    sale = api.sell(item)
    assert api.on(sale, "returns", items=[item], method="Gift card", status=400)["errors"][0]["param"] == "gift_card"
    api.on(sale, "returns", items=[item], method="Gift card", gift_card=code)
    assert balance_of(code) == 15


@pytest.mark.parametrize("method", ["GIFT_CARD", "store credit"])
def test_a_card_that_is_not_named_is_refused_online_and_flagged_offline(api, method):
    item, payments = new_item("10.00"), [{"method": method}]
    assert api.sell(item, payments=payments, status=400)["errors"][0]["param"] == "payments[0].method"
    sale = api.sell(item, payments=payments, sold_at=clocks.now().isoformat() + "Z")
    assert [(flag["kind"], flag["actual"]) for flag in sale["flags"]] == [("CARD", "10.00")]
    api.on(sale, "review")


def test_a_gift_card_is_sold_beside_an_empty_list_of_items(api):
    code = api.new_card("5.00")
    basket = {"items": [], "gift_cards": [{"code": code, "amount": "20.00"}]}
    assert api.call("POST", "/orders/quote", **basket)["total"] == "20.00"
    api.call("POST", "/sales", payments=[CARD], **basket)
    assert balance_of(code) == 25
    assert api.call("POST", "/sales", items=[], payments=[CARD], status=400)["errors"][0]["param"] == "items"


@pytest.mark.parametrize(
    ("change", "advice"),
    [
        ({"tills": [{"till": "Caisse 1"}]}, "lowercase letters"),
        ({"taxes": [{"code": "tva", "rates": [{"percent": 20}]}]}, "capitals"),
        ({"accounts": [{"account": "payments:cash", "number": "1010"}]}, "payments:CASH"),
    ],
)
def test_a_wrong_code_is_explained_in_words(api, change, advice):
    assert advice in api.call("PATCH", "/shop", status=400, **change)["errors"][0]["message"]


def test_the_table_of_a_tax_report_without_taxes_still_has_its_totals(api):
    def rows(report):
        response = api.app.test_client().get(f"/orders/reports/{report}", headers={"Accept": "text/csv"})
        return response.text.splitlines()[1:]

    assert rows("taxes?from=2001-01-01&to=2001-01-01") == [
        "2001-01-01,2001-01-01,CAD,0.00,0.00,0.00,0.00,,,,,,,,0.00,0.00,true"
    ]
    assert rows("takings?day=2001-01-01") == ["2001-01-01,CAD,,,,,,,0.00,0.00,true"]
