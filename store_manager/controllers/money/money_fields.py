"""The fields that the shop's settings, tills, receipts and reports share."""

from __future__ import annotations

from store_manager.http.fields import (
    FlagField,
    IdField,
    MoneyField,
    TextField,
    WholeField,
)
from store_manager.http.representations import Fields, Representation
from store_manager.http.shared_fields import RateField, amount, list_of, text

METHOD_TAKINGS = Representation(
    "MethodTakings",
    {
        "method": TextField(
            description="How it was paid; null where the payments did not say",
            example="CASH",
            required=True,
            nullable=True,
        ),
        "payments": WholeField(description="The number of payments", example=3, required=True),
        "paid": amount("What was paid, with cash rounding", example="359.88"),
        "refunded": amount("What was paid back by this method. For `STORE_ACCOUNT`, also payments of debts"),
        "total": amount("What is left; below zero if more was paid back than paid", example="329.89"),
        "is_money": FlagField(
            description="False for gift cards, store credit, points, accounts, `STORE_SWAP` and `STORE_EXCHANGE`",
            required=True,
        ),
    },
)
TAX_SUM = Representation(
    "TaxSum",
    {
        "code": text("The tax", "QST", required=True),
        "percent": RateField(description="Its rate", required=True),
        "taxable": amount("The sales to which it applied, less returns, without tax"),
        "exempt": amount("The sales to customers who are exempt from it, less returns"),
        "collected": amount("The tax on sales"),
        "refunded": amount("The tax that was paid back"),
        "total": amount("`collected` less `refunded`"),
    },
)


def summary_fields(under: str = "") -> Fields:
    """Return the fields for the sales and taxes of a `Summary`, which is found at the attribute prefix `under`."""
    descriptions = {
        "sales": "Fully paid orders, after discounts, without taxes and gift cards",
        "returns": "Refunds of sales, without taxes",
        "discounts": "What discounts took off the prices",
        "gift_cards_sold": "What was loaded onto gift cards",
        "revenue": "`sales` less `returns`",
    }
    fields = {name: amount(description, attribute=under + name) for name, description in descriptions.items()}
    return {**fields, "taxes": list_of(TAX_SUM, "Each tax at each rate", attribute=f"{under}taxes")}


def takings_fields(under: str = "") -> Fields:
    """Return the fields for the money of a `Summary`, which is found at the attribute prefix `under`."""
    return {
        "methods": list_of(METHOD_TAKINGS, "Each payment method, in alphabetical order", attribute=f"{under}methods"),
        "takings": amount("The money that came in, less `refunds`, with taxes", attribute=f"{under}takings"),
        "refunds": amount("The money that went back to customers, with taxes", attribute=f"{under}refunds"),
    }


PROMOTION = Representation(
    "OrderPromotion",
    {
        "promotion_id": IdField(description="The promotion", required=True),
        "name": TextField(description="Its name at that time", required=True, example="Three teas for two"),
        "code": TextField(description="Its code", example="SUMMER10", required=True, nullable=True),
        "amount": MoneyField(description="What it took off; 0 for a code that saved nothing", required=True),
    },
)
