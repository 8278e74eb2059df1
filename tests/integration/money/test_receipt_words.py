"""How a printed receipt writes a measure and names its till."""

import pytest

from store_manager.controllers.money.receipts import write_quantity
from tests.support.shop.tills import configured_shop


@pytest.mark.parametrize(
    ("units", "unit", "language", "text"),
    [
        (1500, "mm", "en", "1.5 m"),
        (1005, "g", "fr", "1,005 kg"),
        (10_000, "ml", "en", "10 L"),
        (999, "g", "en", "999 g"),
        (1500, None, "en", "1500"),
    ],
)
def test_a_measure_is_written_as_people_say_it(units, unit, language, text):
    assert write_quantity(units, unit, language) == text


@pytest.mark.usefixtures("database")
@pytest.mark.parametrize(("name", "printed"), [("Front till", "· Front till<"), ("Front", "· Till Front<")])
def test_a_receipt_says_till_once_and_has_metres(api, name, printed):
    with configured_shop() as till:
        client = api.app.test_client()
        client.patch("/shop", json={"tills": [{"till": till, "name": name}]})
        values = {"sku": till, "name": "Ribbon", "price": "2.00", "unit": "mm", "tracked": False}
        line = {"product_id": client.post("/products", json=values).json["product_id"], "quantity": 1500, "unit": "mm"}
        sale = api.sell(line, till=till)
        page = client.get(f"/orders/{sale['order_id']}/receipt.html?lang=en").text
    assert printed in page
    assert "1.5 m \N{MULTIPLICATION SIGN} 2.00 / m" in page
