"""Changes of an order's items that refund a part of its deposit."""

from tests.support.effects import Call, Refused, case
from tests.support.effects.tills import gift_card, open_till


def shrink(shop, *deposits, items=None):
    """Return the URL of an order with deposits of 25.00, and a change that leaves one unit and refunds the rest."""
    url = shop.order(product_id := shop.product(9))
    for deposit in deposits or [{"method": "CARD", "amount": 25}]:
        shop.send("POST", f"{url}/payment", deposit)
    body = {"items": items or [{"product_id": product_id, "quantity": 1}]}
    total = shop.send("POST", "/orders/quote", body)["total"]
    return url, body | {"refund": f"{25 - float(total):.2f}"}


@case("change_and_refund")
def refund_the_excess(shop):
    open_till(shop)
    url, body = shrink(shop)
    vary = {"method": "CHEQUE", "gift_card": gift_card(shop)["code"], "till": shop.word}
    return Call(f"{url}/changes", body, vary | {"refund": Refused(1, "TOTAL_CHANGED")}, read=url)
