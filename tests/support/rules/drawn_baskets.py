"""Seeded baskets and promotions in the form of `promotion_examples`: small ones for the judge, and large ones."""

from uuid import UUID

from tests.support.rules.promotion_examples import CUSTOMER_GROUP, PRODUCTS, VAT, kit, line, promotion, tiers


def draw_price(rng, most=2000):
    cents = rng.choice([rng.randint(1, most), rng.randint(1, most // 100) * 100])
    return f"{cents // 100}.{cents % 100:02}"


def draw_percent(rng):
    return rng.choice([10, 10, 20, 50, rng.randint(1, 6000) / 100])


def with_ids(rng, promotions):
    return [one | {"promotion_id": str(UUID(int=rng.getrandbits(128)))} for one in promotions]


def draw_promotion(rng, kind, draw_goods, products):
    if kind == "kit":
        return kit(draw_price(rng), *((rng.choice([1, 1, 2]), key) for key in rng.sample(products, rng.randint(1, 2))))
    if kind == "tiers":
        starts = sorted(rng.sample([1, 1, 2, 3, 5], 2))
        steps = [(start, rng.choice([draw_percent(rng), draw_price(rng, 1000)])) for start in dict.fromkeys(starts)]
        return tiers(*steps, **draw_goods(), customer_groups=rng.choice([[], [CUSTOMER_GROUP]]))
    if kind == "group":
        counts = rng.choice([[2], [2], [3], [3], [1, 1], [1, 1], [2, 1], [1, 1, 1]])
        by_percent = {"percent": rng.choice([100, 50, draw_percent(rng)]), "discounted": rng.randint(1, sum(counts))}
        saving = rng.choice([by_percent, {"price": draw_price(rng)}])
        return promotion(kind, *({"count": count, **draw_goods()} for count in counts), **saving)
    saving = rng.choice([{"percent": draw_percent(rng)}, {"amount": draw_price(rng, 600)}])
    return promotion(kind, **draw_goods(), **saving, minimum=draw_price(rng, 4000) if kind == "spend" else None)


def draw_small(rng):
    """Return up to six units and five promotions, most of which overlap."""
    products, lines = PRODUCTS[1:5], []
    taxes = rng.choice([[{}], [{}], [VAT], [{}, VAT]])
    for key, quantity in zip(products, rng.choice([[3], [4, 1], [2, 2], [3, 2, 1], [2, 1, 1], [1] * 4]), strict=False):
        sort = rng.choice([{}] * 8 + [{"unit": "g"}, {"pack_of": PRODUCTS[0]}])
        amount = rng.randint(100, 4000) if "unit" in sort else quantity
        drawn = line(amount, draw_price(rng), rng.choice("ab"), rng.choice(taxes), product_id=key, **sort)
        lines.append(drawn | rng.choice([{}, {}, {}, {"regularPrice": "20.00"}]))

    def draw_goods():
        return rng.choice([{}, {}, {"categories": [rng.choice("ab")]}, {"products": rng.sample(products, 2)}])

    kinds = rng.choices(["each", "tiers", "group", "group", "kit", "spend"], k=rng.randint(1, 5))
    promotions = [draw_promotion(rng, kind, draw_goods, products) for kind in kinds]
    for one in promotions:
        one["exclusion_group"] = None if "barcode" in one else rng.choice([None, None, None, "x", "x", "y"])
    return rng.sample(lines, len(lines)), with_ids(rng, promotions)


def draw_large(rng, line_count, promotion_count, kinds, *, exclusion_groups=10, for_all=0.5):
    """Return lines in ten categories, and promotions of these kinds. The share `for_all` of them names no goods."""
    products = [str(UUID(int=rng.getrandbits(128))) for _ in range(line_count)]
    lines = [
        line(rng.choice([1, 1, 1, 2, 3, 6]), draw_price(rng), f"c{rng.randrange(10)}", product_id=key)
        for key in products
    ]

    def draw_goods():
        return {} if rng.random() < for_all else {"categories": [f"c{rng.randrange(10)}"]}

    promotions = [draw_promotion(rng, rng.choice(kinds), draw_goods, products) for _ in range(promotion_count)]
    for one in promotions:
        if exclusion_groups and "barcode" not in one and rng.random() < 0.7:
            one["exclusion_group"] = f"x{rng.randrange(exclusion_groups)}"
            one["code"] = rng.choice([None, None, None, "A", "B", "C"])
    return lines, with_ids(rng, promotions)
