"""A shop that can issue invoices, and a buyer."""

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


def invoicing_shop(preset="france", **settings):
    return configured_shop(preset, **SELLER | settings)
