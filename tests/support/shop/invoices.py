"""A shop that can issue invoices, and a buyer."""

from unittest.mock import patch

from store_manager.errors import OrderStateConflict
from store_manager.services.orders import credit_notes
from tests.support.shop.tills import configured_shop

SELLER = {
    "name": "Thés & Cie",
    "street": "12, rue Mercière",
    "postcode": "69002",
    "city": "Lyon",
    "country": "FR",
    "tax_number": "FR32 123456789",
    "business_number": "SIRET 123 456 789 00012",
}
BUYER = {"name": "Garage <Roy>", "street": "8, rue Neuve", "postcode": "75011", "city": "Paris", "country": "FR"}
GERMAN = BUYER | {"postcode": "10115", "city": "Berlin", "country": "DE", "tax_number": "DE123456788"}
IBAN = "FR76 3000 6000 0112 3456 7890 189"
ON_ACCOUNT = [{"method": "STORE_ACCOUNT"}]


def open_account(api, **details):
    """Return the id of a new customer, who can be invoiced and has seven days to pay."""
    user_id = api.call("POST", "/users", **BUYER | details)["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit=10**6, due_days=7)
    return user_id


def invoice_together(api, sales, status=201, **body):
    """Issue one invoice for these sales, on the account of the first one's customer."""
    url = f"/users/{sales[0]['user_id']}/account/invoices"
    return api.call("POST", url, status=status, order_ids=[sale["order_id"] for sale in sales], **body)


def invoicing_shop(preset="france", **settings):
    return configured_shop(preset, **SELLER | settings)


def failing_credit_notes():
    """Let no credit note be issued inside the block, so that the refunds are listed as lacking one."""
    return patch.object(credit_notes, "issue", side_effect=OrderStateConflict("The invoice has just been cancelled."))
