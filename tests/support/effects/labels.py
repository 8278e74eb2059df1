"""What labels need: barcodes, and the products whose prices have changed."""

from store_manager import clocks
from tests.support.effects import FAR_AHEAD, Call, Refused, case


@case("draw_barcode")
def draw_barcode(shop):
    return Call(f"/products/{shop.product()}/barcode.svg", vary={"?code": "REDUCED-1"})


@case("find_price_changes")
def price_changes(shop):
    shop.send("PATCH", f"/products/{shop.product()}", {"price": 77})
    shop.send("PATCH", f"/products/{shop.product()}", {"prices": {"north": 78}})
    vary = {"?from": FAR_AHEAD, "?to": Refused("2020-01-01", "REQUEST_INVALID"), "?location": "north"}
    vary |= dict.fromkeys(("?category", "?brand", "?tag", "?supplier"), f"no {shop.word}")
    return Call(f"/catalogue/price-changes?from={clocks.now().date()}&to={FAR_AHEAD}", vary=vary)
