"""Promotions, the fields by which a basket asks for them, and the settings for the till's buttons."""

from tests.support.effects import FAR_AHEAD, LONG_AGO, Call, Refused, case
from tests.support.effects.sales import plain_call, shared_case, yesterday
from tests.support.effects.tills import sell
from tests.support.shop.locations import NORTH, chain_of_shops
from tests.support.shop.promotions import remove_promotions

TENTH = {"name": "Tenth", "kind": "each", "percent": 10}
PAIR = {"name": "Pair", "kind": "group", "parts": [{"count": 2}], "percent": 50, "discounted": 1}
TRADE = {"name": "Trade", "kind": "tiers", "percent": None, "steps": [{"from": 1, "percent": 10}]}


def promote(shop, **values):
    """Return the id of a new promotion, which by default takes a tenth off everything."""
    shop.callback(remove_promotions)
    return shop.send("POST", "/promotions", TENTH | {"starts_at": None} | values)["promotion_id"]


def trade_customer(shop):
    """Return the id of a new customer whose group gets a tenth off everything."""
    promote(shop, **TRADE, customer_groups=["Trade"])
    shop.send("PATCH", f"/users/{(user_id := shop.user())}", {"customer_group": "Trade"})
    return user_id


def kit_of(shop):
    parts = [{"count": 2, "products": [shop.product()]}]
    return {"name": "Kit", "kind": "group", "percent": None, "price": 0, "parts": parts, "barcode": "KIT111"}


@case("list_promotions")
def find_kit(shop):
    promote(shop)
    promote(shop, **kit_of(shop))
    return Call("/promotions", vary={"?barcode": "KIT111"})


@shared_case("create_promotion", "change_promotion")
def write_promotion(operation, shop):
    promote(shop)
    url = "/promotions" if operation == "create_promotion" else f"/promotions/{promote(shop)}"
    goods = {"categories": ["Tea"], "families": ["Cup"], "products": [shop.product()]}
    goods |= {"brands": ["Lumo"], "tags": ["Autumn"]}
    usual = {"name": "Other", "percent": 20, "code": "TEA", "locations": ["main"], "position": 0}
    usual["exclusion_group"] = "Tiers"
    times = {"starts_at": f"{LONG_AGO}T00:00Z", "ends_at": f"{FAR_AHEAD}T00:00Z"}
    in_parts = {f"parts.{name}": value for name, value in {**goods, "count": 3}.items()}
    return [
        Call(url, TENTH, usual | times | goods | {"kind": Refused("spend", "REQUEST_INVALID")}),
        Call(url, PAIR, in_parts | {"discounted": 2}),
        Call(url, PAIR | {"percent": None, "discounted": None, "price": 5}, {"price": 6}),
        Call(url, kit_of(shop) | {"barcode": None}, {"barcode": "KIT222"}),
        Call(url, TENTH | {"kind": "spend", "percent": None, "amount": 1, "minimum": 5}, {"amount": 2, "minimum": 6}),
        Call(url, TRADE, {"steps.from": 6, "steps.percent": 20, "customer_groups": ["Trade"]}),
        Call(url, TRADE | {"steps": [{"from": 6, "price": 5}]}, {"steps.price": 6}),
    ]


@shared_case(
    "place_order", "quote_order", "make_sale", "change_items", "change_and_refund", "exchange_items", "swap_items"
)
def ask_for_promotions(operation, shop):
    promote(shop, code="TEA")
    promote(shop, kind="spend", minimum=1)
    url, body = plain_call(operation, shop, shop.product(tracked=False))
    return Call(url, body, {"apply_promotions": True, "promotion_codes": ["tea"]}, ignore=("apply_promotions",))


@case("return_without_order")
def refund_with_promotions(shop):
    promote(shop)
    url, body = plain_call("return_without_order", shop, shop.product(tracked=False))
    return Call(url, body, {"apply_promotions": False})


@case("make_sale")
def give_savings_offline(shop):
    deleted = "0f8fad5b-d9cb-469f-a165-70867728950e"
    url, body = plain_call("make_sale", shop, shop.product(tracked=False))
    savings = [{"promotion_id": deleted, "line": 0, "amount": 1}]
    vary = {"savings.promotion_id": promote(shop), "savings.line": 1, "savings.amount": 2, "savings.name": "Old"}
    return Call(url, body | {"items": body["items"] * 2, "sold_at": yesterday(), "savings": savings}, vary)


@case("report_promotions")
def report_promotions(shop):
    shop.enter_context(chain_of_shops())
    promote(shop)
    sell(shop, apply_promotions=True)
    vary = {"?from": "2098-01-01", "?to": "2001-01-02", "?location": NORTH}
    return Call("/orders/reports/promotions?from=2001-01-01&to=2099-01-01", vary=vary, only=("promotions",))


def clear_buttons(shop):
    shop.callback(shop.send, "PATCH", "/shop", {"loyalty": None, "favourites": [], "saved_discounts": []})


@case("change_shop")
def change_buttons(shop):
    clear_buttons(shop)
    only = ("loyalty", "favourites", "saved_discounts")
    by_percent = {"loyalty": {"points": 1, "per": 1}, "saved_discounts": [{"name": "Staff", "percent": 10}]}
    vary = {"loyalty": None, "favourites": [shop.product()], "saved_discounts.name": "Friend"}
    return [
        Call("/shop", by_percent, vary | {"saved_discounts.percent": 20}, only=only),
        Call("/shop", {"saved_discounts": [{"name": "Dent", "amount": 1}]}, {"saved_discounts.amount": 2}, only=only),
    ]


@case("arrange_favourites")
def arrange_favourites(shop):
    clear_buttons(shop)
    return Call("/shop/favourites", {"favourites": []}, {"favourites": [shop.product()]}, only=("favourites",))


def _rename(url, former, names):
    """Return the calls that rename, and that merge. The promotions show the result."""
    free, taken = names
    return [
        Call(url, {"from": former, "to": free}, {"from": taken, "to": f"{free}2"}, read="/promotions"),
        Call(url, {"from": former, "to": taken, "merge": True}, {"merge": Refused(value=False, code="CONFLICT")}),
    ]


@case("rename_category")
def rename_category(shop):
    former, free, taken = (f"{name} {shop.word}" for name in ("Tea", "Infusions", "Herbs"))
    shop.product(category=former)
    promote(shop, categories=[former, taken])
    return _rename("/categories/renamings", former, (free, taken))


@shared_case("rename_brand", "rename_tag")
def rename_brand_or_tag(operation, shop):
    former, free, taken = (f"{name} {shop.word}" for name in ("Fall", "Autumn", "Winter"))
    plural = "brands" if operation == "rename_brand" else "tags"
    shop.product(brand=former, tags=["Wool", former])
    promote(shop, **{plural: [former, taken]})
    return _rename(f"/{plural}/renamings", former, (free, taken))


@case("rename_customer_group")
def rename_customer_group(shop):
    former, free, taken = (f"{name} {shop.word}" for name in ("Trade", "Hotels", "Staff"))
    shop.send("PATCH", f"/users/{shop.user()}", {"customer_group": former})
    promote(shop, **TRADE, customer_groups=[former, taken])
    return _rename("/users/groups/renamings", former, (free, taken))
