"""Invoices, quotes, and the details of their parties."""

from unittest.mock import patch

from store_manager.controllers.mail import documents
from store_manager.services.orders import uninvoiced_customers
from store_manager.services.shop import shop as shop_settings
from tests.support.effects import Call, Refused, case
from tests.support.effects.locations import in_chain
from tests.support.effects.promotions import promote
from tests.support.effects.tills import day
from tests.support.servers.mail_servers import SENDER, with_settings
from tests.support.shop.invoices import BUYER, IBAN, SELLER, failing_credit_notes
from tests.support.shop.locations import NORTH

OTHER = {"street": "1, quai Vert", "postcode": "1000", "city": "Bruxelles", "country": "BE", "tax_number": "BE1"}
OTHER["province"] = "Brabant"
OF_CUSTOMER = OTHER | {"business_number": "42"}


def allow_invoices(shop):
    before = shop_settings.read()
    shop.callback(shop_settings.change, {name: getattr(before, name) for name in SELLER})
    shop.send("PATCH", "/shop", SELLER)


def paid_order(shop, **values):
    allow_invoices(shop)
    return shop.order(shop.product(5), steps=["payment"], **values)


def invoice(shop, **values):
    return shop.send("POST", f"{paid_order(shop, **values)}/invoices", {"buyer": BUYER})


def allow_mail(shop):
    shop.enter_context(with_settings(shop.client.application, smtp_host="127.0.0.1", smtp_from=SENDER))


@case("change_shop")
def shop_details(shop):
    vary = OTHER | {"invoice_note": "Thanks", "iban": IBAN}
    shop.callback(shop_settings.change, dict.fromkeys(vary))
    return Call("/shop", {"city": "Lyon"}, vary, only=tuple(vary))


@case("create_user")
def new_customer(_shop):
    return Call("/users", {"name": "Ada"}, OF_CUSTOMER)


@case("change_user")
def changed_customer(shop):
    return Call(f"/users/{shop.user()}", {"name": "Ada"}, OF_CUSTOMER)


@case("batch_customers")
def customers(shop):
    line, vary = {"name": "Ada", "email": f"ada@{shop.word}.example"}, OF_CUSTOMER.items()
    shop.send("POST", "/users", line)
    read = f"/users?email={line['email']}"
    return Call("/batches/customers", {"lines": [line]}, {f"lines.{name}": value for name, value in vary}, read=read)


@case("issue_invoice")
def issue_invoice(shop):
    vary = {"buyer": BUYER | OTHER, "entry": Refused(9, "NOT_FOUND"), "buyer_order_number": "PO-7"}
    vary["exemption_kind"] = Refused("EXPORT", "REQUEST_INVALID")
    return Call(f"{paid_order(shop)}/invoices", {"buyer": BUYER}, vary, only=("buyer", "buyer_order_number"))


def sales_on_account(shop):
    """Return the address of an account, and the ids of its two sales."""
    allow_invoices(shop)
    user_id = shop.send("POST", "/users", BUYER)["user_id"]
    shop.send("PUT", f"/users/{user_id}/account", {"limit": 1000})
    items = [{"product_id": shop.product(5), "quantity": 1}]
    sale = {"items": items, "user_id": user_id, "payments": [{"method": "STORE_ACCOUNT"}]}
    return f"/users/{user_id}/account", [shop.send("POST", "/sales", sale)["order_id"] for _ in range(2)]


@case("issue_collective_invoice")
def issue_collective_invoice(shop):
    account, order_ids = sales_on_account(shop)
    vary = {"order_ids": order_ids[:1], "buyer": BUYER | OTHER, "buyer_order_number": "PO-7"}
    vary["exemption_kind"] = Refused("EXPORT", "REQUEST_INVALID")
    return Call(f"{account}/invoices", {"order_ids": order_ids}, vary, only=("total", "buyer", "buyer_order_number"))


@case("list_uninvoiced_sales")
def list_uninvoiced_sales(shop):
    account, _ = sales_on_account(shop)
    return shop.pages(f"{account}/uninvoiced-sales", {"?month": "2020-01"})


@case("report_uninvoiced_sales")
def report_uninvoiced_sales(shop):
    shop.enter_context(patch.object(uninvoiced_customers, "MAX_ACCOUNTS", 10_000))  # other cases leave accounts
    account, _ = sales_on_account(shop)
    vary = {"?from": day(2), "?cursor": shop.send("GET", account)["card_id"]}
    return Call("/users/reports/uninvoiced-sales", vary=vary, only=("customers",))


def refund(shop, order_id):
    shop.send("POST", f"/orders/{order_id}/returns", {"refund": "1.00"})


@case("list_missing_credit_notes")
def list_missing_credit_notes(shop):
    with failing_credit_notes():
        for _ in range(2):
            order_id = invoice(shop)["order_id"]
            refund(shop, order_id)
    return shop.pages("/invoices/reports/missing-credit-notes", {"?order_id": order_id})


@case("waive_credit_note")
def waive_credit_note(shop):
    order_id = invoice(shop)["order_id"]
    with failing_credit_notes():
        for _ in range(2):
            refund(shop, order_id)
    read = f"/invoices/reports/missing-credit-notes?order_id={order_id}"
    return Call(f"/orders/{order_id}/credit-note-waivers", {"entry": 2}, {"entry": 3}, read=read)


@case("list_invoices")
def list_invoices(shop):
    first, _ = invoice(shop), invoice(shop)
    vary = {"?order_id": first["order_id"], "?month": "2020-01", "?search": first["order_number"]}
    vary |= {"?user_id": shop.user(), "?unpaid": "true", "?overdue": "true", "?corrects": first["number"]}
    return shop.pages("/invoices", vary)


@case("print_invoice")
def print_invoice(shop):
    return Call(f"/invoices/{invoice(shop)['number']}.html?lang=en", vary={"?lang": "fr", "?paper": "letter"})


@case("mail_invoice")
def mail_invoice(shop):
    allow_mail(shop)
    vary = {"to": f"jd@{shop.word}.example", "lang": "fr"}
    return Call(
        f"/invoices/{invoice(shop, user_id=shop.user())['number']}/mails", {"lang": "en"}, vary, only=("to", "language")
    )


def quote_calls(shop, url, more, vary_more, **options):
    in_chain(shop)
    promote(shop, code="TEA")
    promote(shop, kind="spend", minimum=1)
    product_id = shop.product()
    shop.send("PATCH", f"/products/{product_id}", {"prices": {NORTH: 12}})
    items = [{"product_id": product_id, "quantity": 1}, {"product_id": shop.product(), "quantity": 1}]
    body = {
        "items": items,
        "gift_cards": [{"code": shop.send("POST", "/gift-cards")["code"], "amount": 5}],
        "lang": "en",
        **more,
    }
    by_sku = {"sku": f"{shop.word}-1", "quantity": 1}
    vary = {
        "items.product_id": shop.product(price=77),
        "items.quantity": 2,
        "items.unit_price": 6,
        "items.unit": Refused("g", "REQUEST_INVALID"),
        "gift_cards.code": Refused("NONE", "GIFT_CARD_NOT_FOUND"),
        "gift_cards.amount": 6,
        "user_id": shop.user(),
        "location": NORTH,
        "lang": "fr",
        "apply_promotions": True,
        "promotion_codes": ["tea"],
        **vary_more,
        "discounts.percent": 20,
        "discounts.line": 0,
        "discounts.reason": "Staff",
    }
    return [
        Call(url, body | {"discounts": [{"percent": 10, "reason": "Dent"}]}, vary, **options),
        Call(url, body | {"discounts": [{"amount": 1, "reason": "Dent"}]}, {"discounts.amount": 2}, **options),
        Call(
            url,
            body | {"items": [by_sku]},
            {"items.sku": Refused("NONE", "REFERENCE_INVALID"), "items.note": "Red"},
            **options,
        ),
    ]


@case("print_quote")
def print_quote(shop):
    return quote_calls(shop, "/orders/quote.html", {}, {"paper": "letter"})


@case("mail_quote")
def mail_quote(shop):
    allow_mail(shop)
    describe = documents._describe  # the API shows no mail's content, so the subject carries it here
    shop.enter_context(
        patch.object(documents, "_describe", lambda page, *more: describe(page, *more) | {"subject": page})
    )
    to, other = ({"to": f"{name}@{shop.word}.example"} for name in ("jd", "other"))
    return quote_calls(shop, "/orders/quote/mails", to, other, only=("to", "subject"))
