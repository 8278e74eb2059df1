from tests.support.effects import FAR_AHEAD, Call, Refused, case
from tests.support.effects.promotions import promote
from tests.support.shop.locations import NORTH

TENTH = {"kind": "each", "percent": 10}
PAIR = {"kind": "group", "parts": [{"count": 2}], "percent": 50, "discounted": 1}
TIERS = {"kind": "tiers", "steps": [{"from": 1, "percent": 10}]}


@case("find_promotion_overlaps")
def plan_promotion(shop):
    other_id = promote(shop, products=[shop.product()], exclusion_group="Summer")
    url, goods = "/promotions/overlaps", {"categories": ["None"], "families": ["None"], "products": [shop.product()]}
    goods |= {"brands": ["None"], "tags": ["None"]}
    limits = {"starts_at": f"{FAR_AHEAD}T00:00Z", "ends_at": f"{FAR_AHEAD}T00:00Z", "locations": [NORTH]}
    usual = {"percent": 20, "exclusion_group": "Summer", "promotion_id": other_id}
    in_parts = {f"parts.{name}": value for name, value in {**goods, "count": 3}.items()}
    return [
        Call(url, TENTH, usual | limits | goods | {"kind": Refused("spend", "REQUEST_INVALID")}),
        Call(url, PAIR, in_parts | {"discounted": 2}),
        Call(url, {"kind": "group", "parts": [{"count": 2}], "price": 1}, {"price": 2}),
        Call(url, {"kind": "spend", "amount": 1, "minimum": 5}, {"amount": 2, "minimum": 600}),
        Call(url, TIERS, {"steps.from": 6, "steps.percent": 20, "customer_groups": ["Trade"]}),
        Call(url, TIERS | {"steps": [{"from": 1, "price": 1}]}, {"steps.price": 2}),
    ]
