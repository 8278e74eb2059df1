"""The shop's settings, its locations and its promotions."""

from docs.postman.example import Example
from docs.postman.examples.set_up import PICTURE_NOTE, TEA, WITH_PICTURE, teas

KIT_BARCODE = "400000000015"

PROMOTIONS = (
    Example(
        "create_promotion",
        body={
            "name": "Three teas for two",
            "kind": "group",
            "parts": [{"count": 3, "categories": ["Tea"]}],
            "percent": 100,
            "discounted": 1,
        },
        saves="promotion_id",
    ),
    Example("change_promotion", body={"name": "Tea week"}),
    Example("get_promotion"),
    Example("find_promotion_overlaps", body={"kind": "each", "percent": 30, "categories": ["Tea"]}),
    Example("list_promotions"),
    Example(
        "make_sale",
        name="Sell with the promotion",
        body={"items": teas(3), "apply_promotions": True, "payments": [{"method": "CARD"}]},
    ),
    Example("delete_promotion"),
    Example(
        "create_promotion",
        name="Give a customer group its prices",
        body={
            "name": "Trade price",
            "kind": "tiers",
            "categories": ["Tea"],
            "customer_groups": ["Cafés"],
            "steps": [{"from": 1, "percent": 10}, {"from": 12, "price": "7.00"}],
        },
        saves="promotion_id",
    ),
    Example(
        "create_user",
        name="Create a customer of that group",
        body={"name": "Café Rideau", "customer_group": "Cafés"},
        saves={"trade_customer_id": "answer.user_id"},
    ),
    Example(
        "quote_order",
        name="Price a basket for that customer",
        body={"items": teas(12), "user_id": "{{trade_customer_id}}", "apply_promotions": True},
        checks=("answer.promotions.some((one) => one.name === 'Trade price')",),
    ),
    Example("delete_promotion", name="Delete the group's prices"),
    Example(
        "create_promotion",
        name="Create a kit",
        body={
            "name": "Tea box",
            "kind": "group",
            "parts": [{"count": 3, "products": [TEA]}],
            "price": "9.99",
            "barcode": KIT_BARCODE,
        },
        saves="promotion_id",
    ),
    Example(
        "list_promotions",
        name="Find a kit by its barcode",
        note="To sell it, send its `parts` as the items of a sale with `apply_promotions`.",
        query={"barcode": KIT_BARCODE},
        checks=("answer.promotions.length === 1",),
    ),
    Example("draw_kit_barcode"),
    Example("delete_promotion", name="Delete the kit"),
    Example(
        "create_reduced_label",
        body={"product_id": teas(1)[0]["product_id"], "price": "1.99", "quantity": 2},
        saves={"label_code": "answer.code"},
    ),
    Example("list_reduced_labels"),
    Example(
        "quote_order",
        name="Price a unit with a reduced label beside one without",
        body={"items": [*teas(1), teas(1)[0] | {"reduced_label": "{{label_code}}"}]},
    ),
    Example("withdraw_reduced_label", "{{label_code}}"),
)

SHOP = (
    Example("list_presets"),
    Example("change_shop", body={"phone": "613 555-0199", "receipt_footer": "Returns within 30 days"}),
    Example(
        "change_shop",
        name="Accept vouchers, and keep their excess",
        body={"payment_methods": [{"method": "VOUCHER", "name": "Voucher", "keeps_excess": True}]},
    ),
    Example(
        "make_sale",
        name="Sell for a voucher that is worth more",
        body={"items": teas(1), "payments": [{"method": "VOUCHER", "amount": "20.00"}]},
        checks=("answer.paid === answer.total", "answer.entries[0].tendered === '20.00'"),
    ),
    Example("arrange_favourites", body={"favourites": [TEA]}),
    Example("get_shop"),
    Example("set_logo", body="{{picture}}", before=WITH_PICTURE, note=PICTURE_NOTE),
    Example("get_logo"),
    Example("remove_logo"),
    Example("create_location", body={"location": "market", "name": "Market stall"}, saves="location"),
    Example("change_location", body={"address": "55 ByWard Market Square, Ottawa"}),
    Example("get_location"),
    Example("list_locations"),
)
