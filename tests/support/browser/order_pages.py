"""What the tests of orders, shifts and reports share: a shop with a till, its sales, and saved files."""

import csv
import io

import pytest
from selenium.webdriver import Keys

from tests.support.shop.tills import configured_shop


class Seller:
    """Prepares orders through the API, at the shop's only till."""

    def __init__(self, site, till):
        self.site, self.till = site, till

    def place(self, product, quantity=1, *payments, **more):
        order = self.site.post("/orders", {"items": items_of(product, quantity), **more})
        for payment in payments:
            order = self.site.post(f"/orders/{order['order_id']}/payment", payment | {"till": self.till})
        return order

    def sell(self, product, quantity=1, method="CASH", **more):
        body = {"items": items_of(product, quantity), "payments": [{"method": method}], "till": self.till}
        return self.site.post("/sales", body | more)

    def read(self, order):
        return self.site.get(f"/orders/{order['order_id']}")

    def on_hand(self, product):
        return self.site.get(f"/stocks/{product['product_id']}")["quantity"]

    def shift(self, number=1):
        return self.site.get(f"/tills/{self.till}/shifts/{number}")


@pytest.fixture
def seller(site):
    """A shop in Quebec: 10.00 costs 11.50 with taxes."""
    with configured_shop(name="Paper & Bean", language="en") as till:
        yield Seller(site, till)


def items_of(product, quantity=1):
    return [{"product_id": product["product_id"], "quantity": quantity}]


def scan(page, text):
    """Type into the till's scan field."""
    page.wait(lambda: page.driver.find_element("id", "code"), "the scan field").send_keys(text, Keys.ENTER)


def press(page, element_id):
    usable = f"#{element_id}:enabled:not([aria-disabled=true])"
    page.wait(lambda: page.hit(page.driver.find_element("css selector", usable)), element_id)


def printed(page):
    """Return the text of the receipt that the page has sent to the printer."""
    script = "return document.getElementById('receipt')?.contentDocument?.querySelector('footer') && "
    script += "document.getElementById('receipt').contentDocument.body.textContent"
    return " ".join(page.wait(lambda: page.driver.execute_script(script), "a receipt").split())


def save_file(page, folder, button, pattern="*.csv"):
    """Press a button that saves a file, and return the file."""
    before = set(folder.glob(pattern))
    page.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(folder)})
    page.click(button)
    return page.wait(lambda: [one for one in set(folder.glob(pattern)) - before if one.stat().st_size], "a file")[0]


def save_table(page, folder, button):
    return list(csv.DictReader(io.StringIO(save_file(page, folder, button).read_text("utf-8-sig"))))
