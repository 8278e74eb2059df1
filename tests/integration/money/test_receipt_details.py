"""What a receipt says about a gift card and the buyer."""

import pytest

from tests.support.shop.sale_items import CARD, new_item, one

pytestmark = pytest.mark.usefixtures("database")


def printed(api, order, **query):
    response = api.app.test_client().get(f"/orders/{order['order_id']}/receipt.html", query_string=query)
    assert response.status_code == 200, response.text
    return response.text


def balances_on(api, order, query=""):
    return [payment["balance"] for payment in api.on(order, f"receipt{query}", "GET")["payments"]]


def test_a_receipt_keeps_the_balance_that_its_payment_left_on_a_gift_card(api):
    code, item = api.new_card("50.00"), new_item("10.00")
    sale = api.sell(item, payments=[{"gift_card": code, "amount": "7.00"}, CARD])
    first_print = printed(api, sale)
    assert "Left on the gift card</th><td>43.00" in first_print
    emptied = api.sell(new_item("43.00"), payments=[{"gift_card": code}])
    api.on(sale, "returns", items=[one(item)], gift_card=code)
    assert printed(api, sale) == first_print
    assert balances_on(api, sale) == ["43.00", None]
    assert balances_on(api, sale, "?entry=3")[-1] == "10.00"
    assert "Solde de la carte-cadeau</th><td>0,00" in printed(api, emptied, lang="fr")


def test_a_receipt_names_the_buyer_only_on_request(api):
    sale = api.sell(new_item())
    assert "Sold to: Roy &amp; &lt;Fils&gt;" in printed(api, sale, buyer="Roy & <Fils>")
    assert "Sold to" not in printed(api, sale)
