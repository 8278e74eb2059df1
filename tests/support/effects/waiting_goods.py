"""Requests that only `allow_short` lets through."""

from tests.support.effects import Call, Refused, case

SHORT = {"allow_short": True}


def refused_without(code="STOCK_SHORT"):
    return {"allow_short": Refused(value=False, code=code)}


def sold_out(shop):
    return SHORT | {"items": [{"product_id": shop.product(0), "quantity": 3}]}


def all_reserved(shop):
    shop.order(product_id := shop.product(3))
    return product_id


@case("make_sale")
def sell(shop):
    return Call("/sales", sold_out(shop) | {"payments": [{"method": "CARD"}]}, refused_without())


@case("place_order")
def order(shop):
    return Call("/orders", sold_out(shop), refused_without())


@case("change_items")
def change_items(shop):
    return Call(f"{shop.order(shop.product(3))}/items", sold_out(shop), refused_without())


@case("change_and_refund")
def change_and_refund(shop):
    return Call(f"{shop.order(shop.product(3))}/changes", sold_out(shop), refused_without())


@case("exchange_items")
def exchange(shop):
    url = shop.order(product_id := shop.product(3), steps=("payment", "fulfilment"))
    returned = [{"product_id": product_id, "quantity": 3}]
    return Call(f"{url}/exchanges", sold_out(shop) | {"returned": returned}, refused_without())


@case("swap_items")
def swap(shop):
    url = shop.order(product_id := shop.product(3), steps=("payment",))
    cancelled = [{"product_id": product_id, "quantity": 3}]
    return Call(f"{url}/swaps", sold_out(shop) | {"cancelled": cancelled}, refused_without())


@case("fulfil_order")
def hand_over(shop):
    return Call(f"{shop.order(shop.product(0), steps=['payment'], **SHORT)}/fulfilment", SHORT, refused_without())


@case("set_stock")
def set_stock(shop):
    body = SHORT | {"product_id": all_reserved(shop), "quantity": 1}
    return Call("/stocks", body, refused_without("COUNT_BELOW_RESERVED"))


@case("count_stock")
def count(shop):
    return Call(f"/stocks/{all_reserved(shop)}", SHORT | {"quantity": 1}, refused_without("COUNT_BELOW_RESERVED"))


@case("adjust_stock")
def damage(shop):
    return Call(
        f"/stocks/{all_reserved(shop)}/adjustments", SHORT | {"delta": -1, "reason": "DAMAGED"}, refused_without()
    )


def in_a_batch(kind, **line):
    @case(f"batch_{kind}")
    def prepare(shop):
        body = {"lines": [{"sku": f"{shop.word}-1", **line}]}
        return Call(f"/batches/{kind}", body, {"lines.allow_short": True}, f"/stocks/{all_reserved(shop)}")


in_a_batch("counts", quantity=1)
in_a_batch("products", quantity=1)
in_a_batch("adjustments", delta=-1, reason="DAMAGED")


@case("report_low_stock")
def list_short(shop):
    shop.order(shop.product(0), **SHORT)
    shop.product(0)
    return Call("/stocks/reports/low-stock?limit=1", vary={"?short": "true"}, only=("stocks",))
