"""What each picture shows. A scene leads the browser there as a person would, and waits until the page is complete."""

from __future__ import annotations

import json
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

import click
from selenium.webdriver import Keys

from docs.screenshots.shop import SampleShop, translate
from store_manager import clocks
from tests.support.browser import ring_page

if TYPE_CHECKING:
    from collections.abc import Callable

    from tests.support.browser.page_driver import Visitor

LANGUAGES = ("en", "fr")
TEXTS = Path(__file__).parents[2] / "store_manager" / "web" / "texts" / "areas"
TABLET = {"width": 1024, "height": 768, "deviceScaleFactor": 1, "mobile": False}
BASKET = {
    "CANDLE": "Beeswax candle",
    "2*CHOCOLATE": "Dark chocolate bar",
    "2100042003330": "Coffee beans, by weight",
    "TEA-EARL": "Earl Grey, 20 bags",
    "HONEY": "Tea and honey",
}
"""What to scan, and the line that appears. The long code is a scale label, and the last two make a promotion."""
DELIVERED = {"HONEY": ("12", "6.80"), "SYRUP": ("24", "8.10"), "CHOCOLATE": ("48", "2.20")}
"""The quantity and the unit cost, by SKU."""
MISCOUNTED = {"CANDLE": -2, "STICKY": 0, "POSTCARD": 5, "PLANNER": -1}
"""By how many units each count differs from the stock."""
MAX_ATTEMPTS = 3
HAS_TILES = "return document.images.length > 9"
IS_COMPLETE = """
const isInView = (one) => one.checkVisibility() && one.getBoundingClientRect().top < innerHeight;
return !document.querySelector(".loading, [aria-busy=true]")
  && [...document.images].filter(isInView).every((one) => one.naturalWidth)
  && document.getAnimations().every((one) => one.playState !== "running");
"""


@dataclass(frozen=True)
class Stage:
    """The browser and the shop, in one language."""

    page: Visitor
    shop: SampleShop
    language: str

    def open(self, address: str) -> None:
        """Open a page at the size of a tablet."""
        self.page.open(address, language=self.language, width=TABLET["width"])
        self.page.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", TABLET)

    def label(self, key: str, **values: str) -> str:
        """Return a text of the pages by its area and name, such as `counter.pay`."""
        area, name = key.split(".")
        texts: dict[str, str] = json.loads((TEXTS / f"{area}.{self.language}.json").read_text(encoding="utf-8"))
        return texts[name].format(**values)

    def press(self, key: str, **values: str) -> None:
        """Press the button or box that has this text."""
        self.page.click(self.label(key, **values))

    def wait_until_complete(self) -> None:
        """Wait until nothing loads or moves."""
        self.page.wait(lambda: self.page.driver.execute_script(IS_COMPLETE), "the complete page")


def show_till(stage: Stage) -> None:
    """Fill a basket."""
    stage.open("/counter")
    stage.page.wait(lambda: stage.page.driver.execute_script(HAS_TILES), "the tiles")
    for code, name in BASKET.items():
        stage.page.field(stage.label("counter.scan")).send_keys(code, Keys.ENTER)
        stage.page.see(translate(name, stage.language))


def show_payment(stage: Stage) -> None:
    """Enter the cash that the customer gives for the basket."""
    show_till(stage)
    stage.press("counter.pay")
    stage.page.fill(stage.label("counter.amount_given"), "60")


def show_customer_order(stage: Stage) -> None:
    """Make the basket an order with a deposit."""
    show_till(stage)
    stage.press("counter.more")
    stage.press("counter.keep_for_pickup")
    stage.page.fill(stage.label("counter.customer_search"), "Amélie")
    stage.page.click("Amélie Tremblay")
    # A date field has the browser's language, not the page's. A day such as 02/02 reads the same in both.
    next_month = clocks.system_time().date().replace(day=1) + timedelta(days=31)
    pickup_day = next_month.replace(day=next_month.month)
    stage.page.fill(stage.label("orders.pickup_day"), pickup_day.isoformat())
    stage.page.fill(stage.label("counter.deposit"), "20")


def show_return(stage: Stage) -> None:
    """Choose one mug of a sale for a return."""
    number = stage.shop.work_a_shift(stage.language)
    stage.open(f"/counter#/orders/{number}")
    stage.press("orders.step_return")
    stage.page.fill(stage.shop.find_product("MUG")["name"], "1")


def show_shift(stage: Stage) -> None:
    """Look at the open shift before it is closed."""
    stage.shop.work_a_shift(stage.language)
    stage.open("/counter#/shift")
    stage.page.see(stage.label("shift.close"), stage.label("shift.receipt_SALE", number="1"))


def show_dashboard(stage: Stage) -> None:
    """Show today's sales. On a busy machine a task can fail to load, so the page gets several attempts."""
    last_to_load = {"en": (" sold", "reminders"), "fr": ("Vendu :", "rappels")}[stage.language]
    failure = " ".join(stage.label("home.unread", name="").split())
    for _ in range(MAX_ATTEMPTS):
        stage.open("/office")
        stage.page.see(*last_to_load)
        stage.wait_until_complete()
        if failure not in stage.page.text():
            return
    raise click.ClickException("A task of the back office's home did not load. Try again on a less busy machine.")


def show_products(stage: Stage) -> None:
    """Tick two products of the list."""
    stage.open("/office#/products")
    for sku in ("CANDLE", "CARD-BDAY"):
        stage.press("list.select", name=stage.shop.find_product(sku)["name"])


def show_delivery(stage: Stage) -> None:
    """List the goods of a delivery, with their costs."""
    stage.open("/office#/delivery")
    for sku, (quantity, cost) in DELIVERED.items():
        name = _add_to_list(stage, sku, quantity)
        field = stage.label("goods.field_of", label=stage.label("goods.unit_cost"), name=name)
        stage.page.fill(field, cost.replace(".", ",") if stage.language == "fr" else cost)


def show_stocktake(stage: Stage) -> None:
    """Count some products, and look at the differences."""
    stage.open("/office#/stocktake")
    stage.press("stocktake.new")
    stage.press("stocktake.start")
    for sku, difference in MISCOUNTED.items():
        stock = stage.shop.call("GET", f"/stocks/{stage.shop.find_product(sku)['product_id']}")
        _add_to_list(stage, sku, str(stock["quantity"] + difference))
    stage.press("stocktake.save_shelf")
    stage.page.see(stage.label("stocktake.shelf_saved"))
    stage.press("stocktake.differences")
    stage.page.see(stage.label("stocktake.afterwards"))


def _add_to_list(stage: Stage, sku: str, quantity: str) -> str:
    """Scan a product into a delivery or a stocktake, and return its name."""
    name: str = stage.shop.find_product(sku)["name"]
    stage.page.field(stage.label("goods.scan")).send_keys(sku, Keys.ENTER)
    stage.page.fill(stage.label("goods.quantity_of", name=name), quantity)
    return name


def show_ring(stage: Stage) -> None:
    """Trace a read of one product."""
    [product] = stage.shop.call("GET", "/products?limit=1")["products"]
    stage.page.resize(1280)
    ring_page.open_page(stage.page.driver, stage.shop.address, product, f"lang={stage.language}")
    stage.page.driver.execute_script("document.getElementById('story').scrollIntoView(); scrollBy(0, -20)")


SCENES: dict[str, Callable[[Stage], None]] = {
    "dashboard": show_dashboard,
    "products": show_products,
    "delivery": show_delivery,
    "stocktake": show_stocktake,
    "till": show_till,
    "payment": show_payment,
    "customer-order": show_customer_order,
    "return": show_return,
    "shift": show_shift,
    "ring": show_ring,
}
"""By the name of the picture. The scene `till` makes `till.en.png` and `till.fr.png`."""
