"""Each saving names its offer, at the line that it has reduced."""

import re

import pytest

from tests.support.shop.sale_items import CARD, new_item

pytestmark = pytest.mark.usefixtures("till")


@pytest.fixture
def basket(api):
    """The tea and the mug each have their own offer, the bread has none, and the whole basket gets 3.00 off."""
    tea, mug, bread = new_item("10.00", name="Tea"), new_item("8.00", name="Mug"), new_item("17.00", name="Bread")
    api.call("POST", "/promotions", name="Tea <week>", kind="each", percent=30, products=[tea["product_id"]])
    api.call("POST", "/promotions", name="Mugs", kind="each", amount="2.00", products=[mug["product_id"]], code="MUG")
    api.call("POST", "/promotions", name="Big basket", kind="spend", minimum="20.00", amount="3.00")
    return {"items": [tea, mug, bread], "promotion_codes": ["MUG"]}


def read_rows(page):
    """Return the words of each row of a paper's tables."""
    return [" ".join(re.sub("<[^>]+>", " ", row).split()) for row in re.findall("<tr.*?</tr>", page, re.DOTALL)]


def test_each_line_of_an_order_has_its_share_of_each_promotion(api, basket):
    order = api.call("POST", "/orders", **basket)

    names = {one["promotion_id"]: one["name"] for one in order["promotions"]}
    assert [{names[one["promotion_id"]]: one["amount"] for one in line["savings"]} for line in order["lines"]] == [
        {"Tea <week>": "3.00", "Big basket": "0.70"},
        {"Mugs": "2.00", "Big basket": "0.60"},
        {"Big basket": "1.70"},
    ]


@pytest.mark.parametrize(
    ("path", "paper", "more"), [("/sales", "receipt", {"payments": [CARD]}), ("/orders", "slip", {})]
)
def test_a_paper_has_each_saving_once_below_its_line_and_that_of_the_basket_last(api, basket, path, paper, more):
    order = api.call("POST", path, **basket, **more)
    for promotion in order["promotions"]:
        api.send("DELETE", f"/promotions/{promotion['promotion_id']}")

    rows = read_rows(api.send("GET", f"/orders/{order['order_id']}/{paper}.html?lang=en").text)

    assert [(row.split()[0], row.split()[-1]) for row in rows[:6]] == [
        ("Tea", "10.00"),
        ("Tea", "-3.00"),
        ("Mug", "8.00"),
        ("Mugs", "-2.00"),
        ("Bread", "17.00"),
        ("Big", "-3.00"),
    ]
    assert (rows[1], rows[3]) == ("Tea &lt;week&gt; -3.00", "Mugs (MUG) -2.00")
    assert sum("Big basket" in row or "week" in row for row in rows) == 2


def test_the_paper_of_a_quote_names_the_offers_of_each_line(api, basket):
    saved = api.call("POST", "/quotes", **basket)
    pages = (
        api.send("POST", "/orders/quote.html", lang="en", **basket),
        api.send("GET", f"/quotes/{saved['quote_id']}/quote.html?lang=en"),
    )

    for page in pages:
        offers = re.findall(r"Discount \S+ \((.*?)\)", page.text)
        assert offers == ["Tea &lt;week&gt;, Big basket", "Mugs, Big basket", "Big basket"]
