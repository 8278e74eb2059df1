"""Uses a store whose upgrade is not finished, so that its backup has whatever today's code writes meanwhile."""

from datetime import timedelta

from store_manager import clocks
from tests.support.effect_operations import OPERATIONS, prepare, send_call
from tests.support.effects import CASES
from tests.support.effects.shop import Shop


def fill(client):
    """Sell, and give each new index a row. Return what some addresses show."""
    shop = Shop(client)
    can = shop.product(9, category=shop.word, supplier_sku=f"s{shop.word}")
    shop.product(pack_of=can, pack_units=6)
    shop.send("DELETE", f"/products/{shop.product()}")
    shirt = shop.product(0, family=shop.word, options={"Colour": f"o{shop.word}"})
    client.patch(f"/products/{can}", json={"asks_for_note": False})
    account = f"/users/{shop.user()}/account"
    shop.send("PUT", account, {"limit": "100.00"})
    sale = {"items": [{"product_id": shirt, "quantity": 2}], "payments": [{"method": "CARD", "reference": "A1"}]}
    sold = shop.send("POST", "/sales", sale | {"sold_at": f"{clocks.now() + timedelta(seconds=1):%FT%TZ}"})
    paths = [
        shop.order(can, steps=["payment"]),
        f"/orders/{sold['order_id']}",
        f"/stocks/{shirt}",
        "/categories",
        account,
    ]
    paths += [f"/products?{query}" for query in (f"search=s{shop.word}", f"search=o{shop.word}", f"pack_of={can}")]
    return {path: shop.send("GET", path) for path in paths}


def send_every_field(client):
    """Send each field of each request that writes, as the cases of `tests/support/effects` give it."""
    for operation, (method, _, _) in OPERATIONS.items():
        for case in CASES[operation] if method != "GET" else ():
            try:
                with Shop(client) as shop:
                    plan = [(at, field) for at, call in enumerate(prepare(case, shop)) for field in call.vary]
                for at, field in plan:
                    with Shop(client) as shop:
                        response = send_call(client, method, prepare(case, shop)[at], field)
                        assert response.status_code < 500, response.text
            except AssertionError as error:
                if "UPGRADE_UNFINISHED" not in str(error):  # else the case itself needs a feature that waits
                    raise
