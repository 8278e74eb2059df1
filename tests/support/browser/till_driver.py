"""What a clerk does at `/counter`, and what the store has booked of it."""

from selenium.webdriver import Keys

from tests.support.browser.browsers import IS_INSTALLED
from tests.support.waiting import until

LOAD_LATER_PARTS = """
const start = document.querySelector("script[src$='till/counter.js']").src;
import(new URL("later-parts.js", start)).finally(() => arguments[0]());
"""


def open_counter(page, route="", **options):
    """Open the till, and wait until it has the whole catalogue and all its views."""
    page.open(f"/counter{route}", **options)
    page.wait(lambda: page.driver.find_elements("css selector", ".picks ul, .picks .empty"), "the catalogue")
    page.wait(lambda: not page.driver.find_elements("css selector", ".picks > .small"), "the whole catalogue")
    page.driver.execute_async_script(LOAD_LATER_PARTS)


def wait_until_installed(page):
    page.wait(lambda: page.driver.execute_async_script(IS_INSTALLED), "the service worker and the catalogue on disk")


def scan(page, *codes):
    """Scan wherever the focus is, once the till has drawn its field."""
    page.wait(lambda: page.driver.find_elements("id", "code"), "the scan field")
    page.type("".join(code + Keys.ENTER for code in codes))


def choose_customer(page, name):
    page.click("Customer")
    page.type(name)
    page.click(name)
    page.click("Done")


def choose_more(page, action):
    page.click("More")
    page.click(action)


def text_beside_tiles(page):
    """Return the till's text without its categories and tiles, which show the products of other tests too."""
    script = "return [document.body, ...document.querySelectorAll('.categories, .tiles')].map((one) => one.innerText)"
    text, *parts = (" ".join(one.split()) for one in page.driver.execute_script(script))
    for part in sorted(parts, key=len, reverse=True):
        text = text.replace(part, "", 1)
    return text


def total_is(page, amount, where="sum"):
    page.wait(lambda: page.driver.find_element("id", where).text == amount, f"the total {amount}")


def pay(page, method="Card", amount=None):
    page.click("Pay")
    if amount:
        page.fill("Amount given", amount)
    page.click(method)


def stock_of(site, product):
    stock = site.get(f"/stocks/{product['product_id']}")
    return stock["quantity"], stock["reserved"]


def orders_of(site, product):
    """Return the newest orders that have a product and were not rejected, oldest first."""
    return [
        site.get(f"/orders/{order['order_id']}")
        for order in reversed(site.get("/orders?limit=60")["orders"])
        if order["status"] != "REJECTED" and any(line["product_id"] == product["product_id"] for line in order["lines"])
    ]


def booked(site, product):
    """Return the only order of a product, once there is one."""
    (order,) = until(lambda: [one for one in orders_of(site, product) if one["status"] != "PENDING"], "an order")
    return order


def change_price(site, product, price):
    site.patch(f"/products/{product['product_id']}", {"price": price})


def items(product, quantity=1, **more):
    return [{"product_id": product["product_id"], "quantity": quantity, **more}]


def open_line(page, product):
    """Tap the basket's line of a product, so that its buttons show."""

    def tap():
        rows = page.driver.find_elements("css selector", ".line > button")
        return [row.click() for row in rows if product["name"] in row.get_property("innerText")][:1]

    page.wait(tap, f"the line of {product['name']}")
