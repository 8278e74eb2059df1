"""What happens in a shop before it is frozen. Each step uses what the release of its server has."""

import json
from datetime import timedelta
from http import HTTPStatus
from itertools import count
from uuid import uuid4

from tests.support.formats.releases import is_at_least

CARD = [{"method": "CARD"}]
CASH = [{"method": "CASH"}]
ADDRESS = {"street": "1 rue Haute", "postcode": "H2X 1Y4", "city": "Montréal", "country": "CA"}
INVOICE_FORMS = ("", ".html", ".html?lang=fr&paper=letter")


class Story:
    """`server` is that of the present step. It has a `release`, and `send`s requests."""

    def __init__(self):
        self.server = None
        self.ids = {}
        self.keyed = []
        """The requests that had an idempotency key."""
        self.paths = []
        """The addresses of what was created."""
        self._numbers = count(1)

    def has(self, release):
        return is_at_least(self.server.release, release)

    def since(self, release, **fields):
        """Return these fields if the server knows them."""
        return fields if self.has(release) else {}

    def call(self, method, path, headers=None, /, **body):
        response = self.server.send(method, path, json.dumps(body) if body else None, headers or {})
        assert response.status_code < HTTPStatus.MULTIPLE_CHOICES, (method, path, body, response.text)
        return response.json() if response.content else None

    def post(self, path, **body):
        return self.call("POST", path, self._note_key(path, body), **body)

    def _note_key(self, path, body):
        number = next(self._numbers)
        headers = {"Idempotency-Key": f"key-{number}" if number % 2 else str(uuid4())}
        self.keyed.append({"path": path, "data": json.dumps(body) if body else None, "headers": headers})
        return headers

    def add_product(self, sku, name, price, quantity=None, **details):
        product_id = self.ids[sku] = self.post("/products", sku=sku, name=name, price=price, **details)["product_id"]
        self.paths.append(f"/products/{product_id}")
        if quantity is not None:
            self.post("/stocks", product_id=product_id, quantity=quantity)
            self.paths += [f"/stocks/{product_id}", f"/stocks/{product_id}/movements?limit=100"]

    def add_customer(self, name, email, **details):
        user_id = self.ids[name] = self.post("/users", name=name, email=email, **details)["user_id"]
        self.paths.append(f"/users/{user_id}")

    def item(self, sku, quantity=1, **more):
        return {"product_id": self.ids[sku], "quantity": quantity, **more}

    def adjust(self, sku, delta, reason, **more):
        self.post(f"/stocks/{self.ids[sku]}/adjustments", delta=delta, reason=reason, **more)

    def order(self, *items, steps=(), customer="Zoé Tremblay", **more):
        order = self.post("/orders", user_id=self.ids[customer], items=items, **more)
        path = f"/orders/{order['order_id']}"
        for step in steps:
            self.call("POST", f"{path}/{step}")
        return path

    def sell(self, *items, payments=CARD, **more):
        order = self.post("/sales", items=items, payments=payments, **({"till": "front"} | more))
        return f"/orders/{order['order_id']}"

    def open_shop(self):
        """The first day, weeks before the freeze."""
        if self.has("1.0.0"):
            self._set_up()
        self._add_catalogue()
        self.add_customer("Zoé Tremblay", "Zoe@Example.ca", **self.since("0.1.0", phone="514 555 0101"))
        self.add_customer("Atelier Roy", "roy@example.ca", **self.since("1.2.0", **ADDRESS))
        self.add_customer("Erased Person", "erased@example.ca")
        self.call("DELETE", self.paths.pop())
        self.adjust("Ket-1", 10, "RECEIVED", **self.since("1.1.0", unit_cost="6.50"))
        self.ids["old order"] = self.order(self.item("Ket-1", 3), self.item("tea", 2), steps=["payment", "fulfilment"])
        self.ids["old unpaid order"] = self.order(self.item("tea", 4))
        if self.has("1.0.0"):
            self._sell_at_the_till()
        if self.has("1.1.0"):
            self._buy()
        if self.has("1.2.0"):
            self._sell_on_account()

    def _set_up(self):
        tills = [{"till": "front"}, {"till": "back"}]
        chain = self.since("1.1.0", timezone="America/Toronto", loyalty={"points": 1, "per": "1.00"})
        self.call("PATCH", "/shop", preset="quebec", name="Chez Zoé", tills=tills, **chain)
        if self.has("1.1.0"):
            self.post("/locations", location="north", name="North")
            self.paths.append("/locations")
        if self.has("1.2.0"):
            self.call("PATCH", "/shop", tax_number="123456789RT0001", **ADDRESS)
        self.paths.append("/shop")

    def _add_catalogue(self):
        cost = self.since("1.0.0", cost="6.00", supplier="Acme")
        barcode = self.since("0.1.0", barcode="4006381333931", low_stock_at=50)
        self.add_product("Ket-1", "Électric kettle", "10.00", 40, category="KitCHEN", **cost, **barcode)
        self.add_product("tea", "Thé vert 2.5", "4.35", 60, category="kitchen", **self.since("1.0.0", cost="2.00"))
        self.add_product("abc", "Lower twin", "1.00", 5, category="Twins")
        if not self.has("0.1.0"):
            self.add_product("ABC", "Upper twin", "2.00", 6, category="TWINS")
        self.add_product("Gone", "Archived vase", "7.00")
        self.call("DELETE", self.paths.pop())
        self.add_product("TILL", "Offline biscuit", "3.00", 50)
        if self.has("1.0.0"):
            weighed = {"unit": "g", "scale_code": "2100042", "barcodes": ["B2", "A1"]}
            self.add_product("BRIE", "Brie", "32.00", 5000, cost="20.00", supplier="Acme", **weighed)
            options = {"Size": "M", "Colour": "Red"}
            self.add_product("SHIRT", "Shirt", "25.00", family="Shirt", options=options, tracked=False)
            self.add_product("REPAIR", "Repair", "0.00", open_price=True, tracked=False)
            period = {"sale_from": "2020-01-01T00:00Z", "sale_until": "2099-01-01T00:00Z"}
            self.add_product("LAMP", "Lamp", "32.00", 9, sale_price="24.00", **period)
            self.paths += ["/products/scan?code=2100042003330", "/products/scan?code=A1", "/products?family=Shirt"]
        if self.has("1.1.0"):
            self.add_product("Can", "Cola can", "1.50", 0, supplier_sku="ZX900", pack_size=6, prices={"north": "1.75"})
        if self.has("1.2.0"):
            self.add_product("SIX", "Cola six-pack", "8.00", pack_of=self.ids["Can"], pack_units=6)

    def _sell_at_the_till(self):
        self.post("/tills/front/shifts/1/cash-movements", kind="FLOAT", amount="100.00")
        card = self.post("/gift-cards")
        self.ids["gift card code"] = card["code"]
        self.post("/sales", gift_cards=[{"code": card["code"], "amount": "50.00"}], payments=CARD, till="front")
        self.paths.append(f"/gift-cards/{card['card_id']}")
        self.ids["old sale"] = self.sell(
            self.item("BRIE", 333, unit="g"),
            self.item("SHIRT", 2),
            self.item("Ket-1", 2),
            discounts=[{"percent": 10, "reason": "Regular"}],
            payments=[{"method": "GIFT_CARD", "gift_card": card["code"], "amount": "15.00"}, *CASH],
            user_id=self.ids["Zoé Tremblay"],
        )
        self.post(f"{self.ids['old sale']}/returns", items=[self.item("SHIRT")], till="front")
        self.sell(self.item("REPAIR", unit_price="17.50"), self.item("LAMP"), payments=CASH)
        self.post("/tills/front/shifts/1/cash-movements", kind="OUT", amount="5.00", note="Stamps")
        self.post("/tills/front/shifts/1/closing", counted="180.00", left_in_drawer="100.00")
        self.paths += ["/tills", "/tills/front/shifts", "/tills/front/shifts/1", "/tills/front/shifts/2"]
        self.paths += ["/tills/front/shifts/1/receipts", "/tills/front/shifts/1/cash-movements"]

    def _buy(self):
        supplier_id = self.post("/suppliers", name="Acme", email="sales@example.com")["supplier_id"]
        items = [self.item("Can", 48, unit_cost="0.60"), self.item("tea", 20, unit_cost="2.20")]
        purchase = self.post("/purchase-orders", supplier_id=supplier_id, items=items)
        path = self.ids["purchase"] = f"/purchase-orders/{purchase['purchase_order_id']}"
        self.post(f"{path}/dispatch")
        self.post(f"{path}/arrivals", items=[self.item("Can", 48), self.item("tea", 10)], freight="4.00")
        self.sell(self.item("Can", 5))
        self.paths += ["/suppliers", "/purchase-orders", path]

    def _sell_on_account(self):
        account = f"/users/{self.ids['Atelier Roy']}/account"
        self.call("PUT", account, limit="500.00", due_days=30)
        sale = self._charge("Atelier Roy", self.item("Ket-1", 4), self.item("SIX"))
        self._invoice_and_credit(sale, "Ket-1")
        self.add_product("BOOK", "Cookery book", "19.99", 20, tax_class="reduced")  # XML allows one tax for a line
        sale = self._charge("Atelier Roy", self.item("BOOK", 3))
        self.paths += [f"/invoices/{number}.xml" for number in self._invoice_and_credit(sale, "BOOK")]
        self.post(f"{account}/payments", amount="10.00", method="CARD")
        self.paths += [account, "/users/reports/debts"]

    def _invoice_and_credit(self, sale, sku):
        """Return the numbers of the invoice, and of the credit note for one returned unit."""
        invoice = self.post(f"{sale}/invoices")
        self.post(f"{sale}/returns", items=[self.item(sku)])
        credit_note = self.post(f"{sale}/invoices", entry=self.call("GET", sale)["entries"][-1]["number"])
        return invoice["number"], credit_note["number"]

    def _charge(self, customer, *items):
        return self.sell(*items, payments=[{"method": "STORE_ACCOUNT"}], user_id=self.ids[customer])

    def trade(self):
        """The day of the freeze, which also changes what the first day has left."""
        kettles = self.item("Ket-1", 3)
        self.call("PATCH", f"/products/{self.ids['tea']}", price="4.50", category="Hot DRINKS")
        self.ids["open order"] = self.order(kettles, **self.since("0.1.0", note="Ring the doorbell"))
        self.ids["paid order"] = self.order(kettles, steps=["payment"])
        self.ids["fulfilled order"] = self.order(kettles, steps=["payment", "fulfilment"])
        self.call("DELETE", self.order(self.item("tea")))
        self.call("DELETE", self.ids["old unpaid order"])
        too_many = {"user_id": self.ids["Zoé Tremblay"], "items": [self.item("abc", 99)]}
        assert self.server.send("POST", "/orders", json.dumps(too_many), {}).status_code == HTTPStatus.CONFLICT
        self.adjust("tea", -2, "DAMAGED", note="Wet")
        self.call("PUT", f"/stocks/{self.ids['abc']}", quantity=4)
        if self.has("0.1.0"):
            self._hand_over_and_import()
        if self.has("1.0.0"):
            self._correct_sales()
        if self.has("1.1.0"):
            self._promote_and_transfer()
        if self.has("1.2.0"):
            self._cost_late_and_invoice()
        if self.has("1.4.0"):
            self._sell_short()
        if self.has("1.5.0"):
            self._quote_and_sell_kit()

    def _hand_over_and_import(self):
        self.post(f"{self.ids['old order']}/returns", items=[self.item("Ket-1")])
        partial = self.order(self.item("tea", 5), steps=["payment"])
        self.post(f"{partial}/fulfilment", items=[self.item("tea", 2)])
        self.add_product("Mug", "Mug", "5.00", 8)
        lines = [{"sku": "Mug", "price": "6.00"}, {"sku": "New-1", "name": "Imported bowl", "price": "9.00"}]
        self.ids["product batch"] = self.post("/batches/products", reference="spring", lines=lines)["batch_id"]
        lines = [{"sku": "Mug", "delta": 12, "reason": "RECEIVED", **self.since("1.1.0", unit_cost="2.50")}]
        self.ids["delivery batch"] = self.post("/batches/adjustments", reference="note 7", lines=lines)["batch_id"]
        self.paths += [f"/batches/{self.ids[name]}" for name in ("product batch", "delivery batch")]

    def _correct_sales(self):
        self.call("PATCH", f"/products/{self.ids['BRIE']}", cost="21.00")
        sale = self.sell(self.item("LAMP", 2), payments=[{"method": "CASH", "tendered": "60.00"}])
        exchange = {"returned": [self.item("LAMP")], "items": [self.item("SHIRT", 2)], "payments": CARD}
        self.post(f"{sale}/exchanges", till="front", **exchange)
        self.call("PATCH", f"{self.sell(self.item('tea'))}/payment", method="CASH")
        credit = {"method": "STORE_CREDIT", "user_id": self.ids["Zoé Tremblay"]}
        self.post("/returns", items=[self.item("tea")], till="front", **credit)
        deposit = self.order(self.item("LAMP"))
        self.post(f"{deposit}/payment", method="CASH", amount="10.00", till="front")
        sold_at = self.call("GET", deposit)["created_at"]
        self.sell(self.item("tea", unit_price="4.00"), payments=CASH, sold_at=sold_at, expected_total="4.60")
        self.paths += ["/sales/flagged", "/tills/front/shifts/2/receipts"]

    def _promote_and_transfer(self):
        self.post("/promotions", name="Tea week", kind="each", percent=20, products=[self.ids["tea"]])
        self.sell(self.item("tea", 3), apply_promotions=True, user_id=self.ids["Zoé Tremblay"])
        self.sell(
            self.item("Can"),
            payments=[{"method": "STORE_POINTS", "amount": "0.20"}, *CARD],
            user_id=self.ids["Zoé Tremblay"],
        )
        transfer = self.post("/transfers", **{"from": "main", "to": "north"}, items=[self.item("Can", 12)])
        path = f"/transfers/{transfer['transfer_id']}"
        self.post(f"{path}/dispatch")
        self.post(f"{path}/arrivals", items=[self.item("Can", 10)])
        self.post("/sales", items=[self.item("Can", 2)], payments=CARD, location="north")
        points = f"/users/{self.ids['Zoé Tremblay']}/points"
        self.paths += ["/promotions", path, f"/stocks/{self.ids['Can']}/locations", points, f"{points}/history"]
        self.paths.append("/gift-cards/reports/balances")

    def _cost_late_and_invoice(self):
        self.post(f"{self.ids['purchase']}/freight", freight="6.00")
        if self.has("1.3.0"):
            self.post(f"{self.ids['purchase']}/costs", items=[{"product_id": self.ids["Can"], "unit_cost": "0.65"}])
        sale = self.sell(
            self.item("BRIE", 250, unit="g"), self.item("tea", 2), discounts=[{"amount": 1, "reason": "Late"}]
        )
        self.post(f"{sale}/invoices", buyer={"name": "Café & Fils", **ADDRESS})

    def _sell_short(self):
        self.add_product("RARE", "Rare teapot", "40.00", 1, cost="22.00")
        self.sell(self.item("RARE", 2, note="SN 0042"), allow_short=True, reference="WEB-17")
        self.order(self.item("RARE", 2), allow_short=True)
        self.adjust("RARE", 2, "RECEIVED", unit_cost="24.00")
        self.paths += ["/orders?reference=WEB-17", "/categories"]

    def _quote_and_sell_kit(self):
        parts = [{"count": 1, "products": [self.ids[sku]]} for sku in ("Ket-1", "abc")]
        self.post("/promotions", name="Hamper", kind="group", price="9.50", parts=parts, barcode="KIT1")
        self.sell(self.item("Ket-1"), self.item("abc"), apply_promotions=True)
        quote = self.post("/quotes", user_id=self.ids["Atelier Roy"], items=[self.item("Ket-1", 6)], note="Spring")
        sales = [self._charge("Atelier Roy", self.item("BOOK", units)).removeprefix("/orders/") for units in (1, 2)]
        invoice = self.post(f"/users/{self.ids['Atelier Roy']}/account/invoices", order_ids=sales)
        self.paths.append(f"/invoices/{invoice['number']}.xml")
        delivered = self.order(self.item("tea"), address={"name": "Zoé Tremblay", **ADDRESS})
        self.paths += ["/quotes", f"/quotes/{quote['quote_id']}", f"{delivered}/address"]

    def trade_late(self):
        """The last hour: after the full backup, and after the `schema sync` of an upgrade that stays unfinished."""
        details = self.since("1.0.0", unit="ml", cost="5.00", barcodes=["D4"])
        self.add_product("Oil-Late", "Walnut oil", "9.00", 3000, category="PANtry", **details)
        self.add_customer("Yves Latecomer", "yves@example.ca")
        self.order(self.item("tea"), customer="Yves Latecomer", steps=["payment", "fulfilment"])
        if self.has("0.1.0"):
            self.ids["late order"] = self.order(self.item("tea"), note="Wrap in marzipan")
        if self.has("1.0.0"):
            self.call("PATCH", f"/products/{self.ids['BRIE']}", cost="22.00", barcodes=["C3", "A1"])
            self.call("PATCH", f"/products/{self.ids['REPAIR']}", open_price=False, price="15.00")
        if self.has("1.2.0"):
            account = f"/users/{self.ids['Yves Latecomer']}/account"
            self.call("PUT", account, limit="100.00")
            self._charge("Yves Latecomer", self.item("Ket-1", 2))
            self.paths.append(account)

    def crash(self):
        """Leave an order, a handover and a sale that were interrupted before each of their writes."""
        self.add_product("CRASH", "Fragile glass", "2.00", 200, **self.since("1.0.0", cost="1.00"))
        items = [self.item("CRASH")]
        self._crash_at_each_write(lambda: "/orders", user_id=self.ids["Atelier Roy"], items=items)
        self._crash_at_each_write(lambda: f"{self.order(*items, steps=['payment'])}/fulfilment")
        if self.has("1.0.0"):
            self._crash_at_each_write(lambda: "/sales", items=items, payments=CARD)

    def _crash_at_each_write(self, prepare, **body):
        for write in count(1):
            path = prepare()
            headers = self._note_key(path, body) | {"Dies-Before": str(write)}
            if self.server.send("POST", path, json.dumps(body) if body else None, headers).ok:
                return

    def list_addresses(self, first_day, last_day):
        """Return all addresses whose responses are frozen."""
        return [*self.paths, *self._list_searches(), *self.list_sums(first_day, last_day), *self._list_documents()]

    def _list_searches(self):
        paths = ["/products?limit=100", "/users", "/stocks?limit=100", "/stocks/reports/low-stock?below=10"]
        paths += [f"/products?sku={sku}" for sku in ("abc", "ABC", "Ket-1", "Oil-Late")]
        paths += [f"/products?category={name}" for name in ("KitCHEN", "Hot DRINKS", "Twins", "PANtry")]
        paths += [f"/products?search={word}" for word in ("kett", "walnut", "vase")]
        paths += [f"/orders?user_id={self.ids['Yves Latecomer']}", "/orders?status=PAID&limit=100"]
        if self.has("0.1.0"):
            paths += ["/users?search=zoe", "/users?search=latecomer", "/users?email=zoe@example.ca"]
            paths += ["/products?barcode=4006381333931", "/orders?search=latecomer"]
        if self.has("1.0.0"):
            paths += [f"/products/scan?code={code}" for code in ("C3", "D4")]
        return paths

    def list_sums(self, first_day, last_day):
        """Return the addresses of the reports on a period."""
        if not self.has("0.1.0"):  # it allows 31 days
            first_day = last_day - timedelta(days=30)
        period = f"from={first_day}&to={last_day}"
        paths = [f"/orders/reports/{name}?{period}" for name in ("best-sellers", "highest-spenders")]
        if self.has("0.1.0"):
            paths.append(f"/orders/reports/sales-by-day?{period}")
            paths += [f"/orders/reports/takings?day={day}" for day in (first_day + timedelta(days=1), last_day)]
        if self.has("1.0.0"):
            paths += [f"/orders/reports/{name}?{period}" for name in ("taxes", "margins")]
            paths += [f"/orders/reports/journal?{period}&per={per}" for per in ("day", "document")]
            paths.append("/stocks/reports/value")
        if self.has("1.1.0"):
            paths += [f"/orders/reports/{name}?{period}" for name in ("locations", "promotions")]
            paths += ["/stocks/reports/inventory", f"/stocks/reports/write-offs?{period}"]
        if self.has("1.2.0"):
            paths.append(f"/stocks/reports/roll-forward?{period}")
            paths.append(f"/orders/reports/journal?{period}&per=day&include=stock")
            paths.append(f"/users/{self.ids['Atelier Roy']}/account/statement?from={first_day}")
        return paths

    def _list_documents(self):
        """Return the addresses of all orders, receipts and invoices."""
        listed = self.call("GET", "/orders?limit=100")
        assert not listed.get("next")
        paths = ["/orders?limit=100"]
        for order_id in (order["order_id"] for order in listed["orders"]):
            paths.append(path := f"/orders/{order_id}")
            entries = self.call("GET", path).get("entries") or ()
            paths += [f"{path}/receipt?entry={entry['number']}" for entry in entries]
            if entries and self.has("1.2.0"):
                for invoice in self.call("GET", f"/invoices?order_id={order_id}")["invoices"]:
                    paths += [f"/invoices/{invoice['number']}{form}" for form in INVOICE_FORMS]
        return paths
