"""A shop with the taxes, the products, the promotions and the customer that an example of a sale gives.

Its currency is the store's, since all examples have two decimal places. Its products have no stock, which costs less.
"""

from contextlib import contextmanager
from functools import cached_property
from uuid import uuid4

from store_manager import clocks
from tests.support.shop import shops
from tests.support.shop.sale_items import CARD
from tests.support.shop.tills import configured_shop


@contextmanager
def open_shop(api, given):
    with configured_shop():
        yield SaleShop(api, given)


def _name_class(line):
    return " ".join(["with", *line["taxes"]])


class SaleShop:
    """`basket` has the example's `items`, its discounts and its promotions, and `customer` its `user_id`, if any."""

    def __init__(self, api, given):
        self.api = api
        self.given = given
        self._product_ids = {}
        self._set_taxes()
        self.items = [self._add_product(line) for line in given["lines"]]
        for promotion in given.get("promotions", ()):
            api.post("/promotions", {"name": "Deal"} | self._with_own_products(promotion))
        self.customer = self._add_customer()
        self.basket = {"items": self.items} | self._list_reductions()

    def _set_taxes(self):
        rates = self.given["tax_percent"]
        classes = {tax_class["name"]: [] for tax_class in self.api.get("/shop")["tax_classes"]}
        classes |= {_name_class(line): line["taxes"] for line in self.given["lines"]}
        settings = {
            "prices_include_tax": self.given["prices_include_tax"],
            "cash_step": self.given.get("cash_step"),
            "taxes": [{"code": code, "rates": [{"percent": float(percent)}]} for code, percent in rates.items()],
            "tax_classes": [{"name": name, "taxes": codes} for name, codes in classes.items()],
        }
        self.api.request("PATCH", "/shop", settings)

    def _create(self, **values):
        return self.api.post("/products", {"sku": uuid4().hex, "name": "Pen", "tracked": False} | values)["product_id"]

    def _add_product(self, line):
        """Return the item of a line. With a `list_price` for its product, the item names the line's price."""
        product = line.get("product", {})
        values = {"price": line.get("list_price", line["price"]), "category": product.get("category")}
        item = {"quantity": line["quantity"]} | ({"unit_price": line["price"]} if "list_price" in line else {})
        if line.get("regular_price"):
            values |= {"price": line["regular_price"], "sale_price": line["price"]}
        if line.get("price_per", 1) > 1:
            values |= {"unit": "g", "price_per": line["price_per"]}
            item["unit"] = "g"
        if "pack_of" in product:
            values |= {"pack_of": self._product_ids[product["pack_of"]], "pack_units": 6}
        else:
            values["tax_class"] = _name_class(line)
        item["product_id"] = self._create(**values)
        self._product_ids.setdefault(product.get("product_id"), item["product_id"])
        return item

    def _with_own_products(self, promotion):
        """Return a promotion or a part of it with the ids of this shop's products. A kit gets a barcode of its own."""
        own = {"products": [self._product_ids[key] for key in promotion["products"]]}
        if "parts" in promotion:
            own["parts"] = [self._with_own_products(part) for part in promotion["parts"]]
        if "barcode" in promotion:
            own["barcode"] = f"4{uuid4().int % 10**11:011}"
        return promotion | own

    def _add_customer(self):
        values = {"customer_group": self.given["customer_group"]} if "customer_group" in self.given else {}
        if "exempt_from" in self.given:
            values |= {"tax_exemption": "School", "exempt_from": ",".join(self.given["exempt_from"])}
        return {"user_id": str(shops.new_user(**values).user_id)} if values else {}

    def _list_reductions(self):
        reductions = {"apply_promotions": True} if "promotions" in self.given else {}
        if "promotion_codes" in self.given:
            reductions["promotion_codes"] = self.given["promotion_codes"]
        for discount in self.given.get("discounts", ()):
            size = {"percent": float(discount["percent"])} if "percent" in discount else {"amount": discount["amount"]}
            line = {"line": discount["line"] - 1} if "line" in discount else {}
            reductions.setdefault("discounts", []).append(size | line | {"reason": "Dent"})
        return reductions

    @cached_property
    def free_item(self):
        """One unit that costs nothing, for a route that needs other goods before or after those of the example."""
        return {"product_id": self._create(price="0.00"), "quantity": 1}

    def list_tenders(self):
        """Return the example's payments as requests name them, each time with new gift cards."""
        return [self._as_tender(payment) for payment in self.given.get("payments", [{"method": "card"}])]

    def _as_tender(self, payment):
        if payment["method"] == "gift_card":
            return {"gift_card": self.api.new_card(payment["balance"])}
        return payment | {"method": payment["method"].upper()}

    def place(self, **body):
        return self.api.post("/orders", self.basket | self.customer | body)

    def sell(self, payments=(CARD,), **body):
        return self.api.post("/sales", self.basket | self.customer | {"payments": payments} | body)

    def sell_offline(self, payments=(CARD,)):
        sale = self.sell(payments, sold_at=f"{clocks.now().isoformat()}Z")
        has_named_price = any("unit_price" in item for item in self.items)
        assert {flag["kind"] for flag in sale["flags"]} == ({"PRICE"} if has_named_price else set())
        return sale

    def exchange_for_basket(self, **body):
        """Return the sale of the basket, in exchange for a unit that has cost nothing."""
        former = self.api.sell(self.free_item, **self.customer)
        return self.api.on(former, "exchanges", returned=[self.free_item], **self.basket, **body)["sale"]
