"""The groups and filters of the reports on products, and the minimums."""

from dataclasses import replace
from datetime import timedelta
from unittest.mock import patch

from store_manager import clocks
from store_manager.services.shop import shop as shop_settings
from tests.support.effects import Call, case
from tests.support.effects.locations import NORTH, in_chain
from tests.support.effects.reports import day


def sell_two(shop):
    """Sell two products, and return filters that take only the first."""
    word = shop.word
    names = {"category": word, "brand": word, "supplier": word}
    labelled = shop.product(9, tags=[word], family=word, options={"Size": word}, **names)
    for product_id in (labelled, labelled, shop.product(50)):
        shop.order(product_id, steps=("payment", "fulfilment"))
    return {f"?{name}": word for name in (*names, "tag", "style", "size")} | {"?without": "brand", "?by": "size"}


@case("report_sell_through")
def sell_through(shop):
    in_chain(shop)
    vary = sell_two(shop) | {"?sort": "left", "?location": NORTH, "?from": day(3), "?to": day(-3)}
    call = shop.pages(f"/stocks/reports/sell-through?from={day(-3)}&to={day(3)}", vary)
    return replace(call, ignore=("from", "to", "next"))


@case("report_best_sellers")
def best_sellers(shop):
    return Call(f"/orders/reports/best-sellers?from={day(-3)}&to={day(3)}", vary=sell_two(shop))


@case("report_margins")
def margins(shop):
    return Call(f"/orders/reports/margins?from={day(-3)}&to={day(3)}", vary=sell_two(shop))


@case("report_unsold")
def unsold(shop):
    with patch.object(clocks, "now", return_value=clocks.now() - timedelta(days=100)):
        shop.product(9)
    return Call(
        "/stocks/reports/unsold", vary={f"?{name}": shop.word for name in ("category", "brand", "tag", "supplier")}
    )


@case("change_shop")
def minimums(shop):
    shop.callback(shop_settings.change, {"minimum_stock": 0, "category_minimums": []})
    shop_settings.change({"minimum_stock": 7})  # so that zero changes something
    body = {"minimum_stock": 2, "category_minimums": [{"category": "Tea", "minimum": 3}]}
    vary = {"minimum_stock": 5, "category_minimums.category": "Books", "category_minimums.minimum": 4}
    return Call("/shop", body, vary, only=tuple(body))
