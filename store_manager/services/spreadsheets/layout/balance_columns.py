"""Recognises a file of gift cards, or of customers with balances. The patterns are those of `header_patterns`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Choice, Fault, Question
from store_manager.services.spreadsheets.layout.guesses import are_flags
from store_manager.services.spreadsheets.layout.header_patterns import COMPANY, SUPPLIER, Headers
from store_manager.services.spreadsheets.layout.kinds import CUSTOMERS, GIFT_CARDS, PRODUCTS, STOCK
from store_manager.services.spreadsheets.layout.names import letter_of, words_of
from store_manager.services.spreadsheets.layout.programs import Program

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.services.spreadsheets.layout.headers import HeaderRow

CREDIT = "storecredit(balance|amount)?|(available|credit)(credit|balance)|wallet(balance)?|avoirs?|guthaben"
"""The balances that are surely owed by the shop."""

_GIFT_CARD = "(e?gift(card|certificate|voucher)|voucher|certificate|gc)"
_BALANCE = (
    f"(current|remaining)(balance|value|amount)|(available|card|{_GIFT_CARD})balance"
    "|(balance|amount|value)?(remaining|left)|solde(actuel|restant)|restwert, "
    f"{CREDIT}, (account|customer)?balance|solde|saldo"
)
_AMOUNT = f"({_GIFT_CARD}|card)?(amount|value)|montant|valeur|importe|betrag|wert"
_SPENT = ".*(used|redeemed|spent|utilise).*"
_SURE_CODE = (
    f"{_GIFT_CARD}(code|number|no|num)|gan|(numero|no|code)(de)?(la)?cartecadeau|gutschein(code|nummer), "
    "giftcard|cartecadeau"
)
_CARD_NUMBER = "card(code|number|no|num)|(numero|no)decarte|kartennummer"
_ANY_CODE = f"{_SURE_CODE}, {_CARD_NUMBER}, {_GIFT_CARD}, code|codigo, number|numero|serial(number|no)?"
_LAST_CHARACTERS = "last(characters|4|four)(digits|characters)?"
_EXPIRY = "(date)?(ofexpiry|expiry|expires|expiration|dexpiration)(date|on|at)?|valid(until|to)"
_FIRST_VALUE = "(initial|original|starting)(balance|value|amount)?"
_STATUS = "(card)?(status|state)|enabled|(is)?active|statut|etat"
_DISABLED = "(is|date)?(disabled|deactivated|void|voided|cancell?ed|blocked)(at|on|date)?"

_POINTS = "(loyalty|rewards?)?points(balance)?|points(de)?fidelite"

_DEBT = "(opening)?debt|(amount|balance)?owed|owes|dette"
_OF_CUSTOMERS = {
    "company": COMPANY,
    "debt": _DEBT,
    "due_on": "due(date|on)|(date)?d?echeance",
    "credit_limit": "creditlimit|(limite|plafond)(de)?credit",
    "due_days": "daystopay|(due|payment)days|delaidepaiement",
    "street": "street(address)?|rue, address(line)?1?|adresse",
    "postcode": "post(al)?code|zip(code)?|codepostal",
    "city": "city|ville",
    "country": "countrycode, country|pays",
    "tax_number": "(vat|tax)(number|no|id)|(numero|no?)(de)?tva",
    "business_number": "businessnumber|sire[nt]",
}

_OF_GOODS = frozenset({"price", "unit_price", "cost", "quantity", "on_hand", "received"})


def recognise(header: HeaderRow, assigned: Mapping[int, str], kind: str | None) -> Program | None:
    """Return how to read a file with balances; None for any other file. `kind` is what the user says that it is.

    Raises Fault if it is not clear whose the balances are.
    """
    headers = Headers(header, assigned)
    balance = [one for one in headers.find(_BALANCE) if "points" not in words_of(header.names[one])][:1]
    kind = kind or _find_kind(headers, balance)
    if kind == CUSTOMERS and (balance or "opening_balance" in headers.usual):
        return Program("", (), {"opening_balance": headers.declare(balance)}, kind=CUSTOMERS)
    is_of_goods = headers.usual.keys() & {*_OF_GOODS, "sku"} or headers.find(SUPPLIER)
    is_of_sales = "order" in headers.usual and not headers.find(_OF_CUSTOMERS["due_on"])
    has_account = "debt" in headers.usual or headers.find(f"{_DEBT}, {_OF_CUSTOMERS['credit_limit']}")
    if kind is None and has_account and not (is_of_goods or is_of_sales):  # else its amounts pass for prices
        return Program("", (), {"debt": headers.declare(headers.find(_DEBT)[:1])}, kind=CUSTOMERS)
    if kind != GIFT_CARDS:
        return None
    found = {
        "card_code": headers.find(_ANY_CODE)[:1],
        "opening_balance": balance or ([] if headers.find(_SPENT) else headers.find(_AMOUNT)[:1]),
        "card_status": headers.find(_STATUS)[:1],
        "cancelled_at": headers.find(_DISABLED)[:1],
        "expires_at": headers.find(_EXPIRY)[:1],
    }
    return Program("", (), {field: headers.declare(columns) for field, columns in found.items()}, kind=GIFT_CARDS)


def find_customer_columns(header: HeaderRow, assigned: Mapping[int, str]) -> dict[str, list[int]]:
    """Return the columns whose names mean something only in a file of customers."""
    headers = Headers(header, assigned)
    points = headers.find(_POINTS) or [one for one in headers.find(_BALANCE) if "points" in words_of(header.names[one])]
    columns = {field: headers.find(patterns) for field, patterns in _OF_CUSTOMERS.items()} | {"points": points}
    return {field: found[:1] for field, found in columns.items() if found}


def _find_kind(headers: Headers, balance: list[int]) -> str | None:
    usual = headers.usual.keys()
    has_balance, has_contact = bool(balance or "opening_balance" in usual), bool(usual & {"email", "phone"})
    is_of_cards = bool("card_code" in usual or _find_codes(headers, _SURE_CODE))
    if is_of_cards and (has_balance or (headers.find(_AMOUNT) and not usual & {*_OF_GOODS, "order"})):
        return GIFT_CARDS
    if not has_balance:
        _require_no_cards(headers)
    if not has_balance or usual & _OF_GOODS or headers.find(SUPPLIER):
        return None
    code, has_lifetime = headers.find(_ANY_CODE), bool(headers.find(f"{_EXPIRY}, {_FIRST_VALUE}"))
    if code and not has_contact and (has_lifetime or headers.find(_CARD_NUMBER)):
        return GIFT_CARDS
    may_be_cards = headers.find(_CARD_NUMBER) or (code and has_lifetime)
    if headers.find(_LAST_CHARACTERS) and not may_be_cards:
        raise Fault("no_card_codes")
    is_dated = "order" in usual or ("sold_at" in usual and not (has_contact or code))
    if is_dated and not headers.find(_OF_CUSTOMERS["due_on"]):
        return None  # sales, or the statement of an account
    if not may_be_cards and (has_contact or usual & {"full_name", "first_name", "last_name"}):
        return CUSTOMERS
    if not code and usual & {"sku", "barcode"}:
        return None
    choices = [Choice("as_gift_cards", GIFT_CARDS)] if code else []
    choices.append(Choice("as_customers", CUSTOMERS))
    if balance and "sku" in usual:
        choices.append(Choice("as_stock", STOCK, {f"@{letter_of(balance[0])}": "on_hand"}))
    raise _ask(choices)


def _require_no_cards(headers: Headers) -> None:
    """Ask about a file that names no balance, if it may be one of cards. As products, their codes would be stored."""
    usual = headers.usual
    if usual.keys() & {*_OF_GOODS, "order", "category", "barcode"} - {"price"}:
        return
    has_lifetime = headers.find(_ANY_CODE) and headers.find(f"{_EXPIRY}, {_FIRST_VALUE}")
    has_cards = has_lifetime or _find_codes(headers, f"{_CARD_NUMBER}, {_GIFT_CARD}")
    if "card_code" in usual or (has_cards and headers.find(_AMOUNT) and "price" not in usual):
        price = {f"@{letter_of(usual['price'])}": "opening_balance"} if "price" in usual else {}
        is_of_people = usual.keys() & {"email", "phone"}
        other = Choice("as_contacts", CUSTOMERS) if is_of_people else Choice("as_products", PRODUCTS)
        raise _ask([Choice("as_gift_cards", GIFT_CARDS, price), other])


def _find_codes(headers: Headers, patterns: str) -> list[int]:
    return [one for one in headers.find(patterns) if not are_flags(headers.values_of(one))]


def _ask(choices: list[Choice]) -> Question:
    return Question("unclear_kind", choices, names=", ".join(str(one.kind) for one in choices))
