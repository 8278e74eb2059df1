"""How a version of the shop's settings is stored: as JSON, with the newer settings in columns of their own."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING
from uuid import uuid4

from store_manager.dao import shop_versions as shop_version_rows
from store_manager.models.shop import PaymentMethod
from store_manager.services.indexes import change_plans
from store_manager.services.shop.values import KEPT_EXCESS, SOLD_AHEAD, OwnMethod, Shop
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from store_manager.models.changes import Change
    from store_manager.models.shop import Promotion, ShopVersion

_IN_COLUMNS = {
    "promotions": "A promotion",
    "loyalty": "A rule for loyalty points",
    "favourites": "A choice of favourites",
    "saved_discounts": "A saved discount",
}
"""The settings that are not in the JSON, and their names in a message. A server of version 1.0.0 would drop them."""

FOR_INVOICES = ("street", "postcode", "city", "country", "tax_number", "invoice_note")
"""These have columns too. A server of version 1.1.0 would drop them."""

FOR_PAPERS = {"province": "A province", "iban": "An IBAN", "logo_id": "A logo"}
"""Further columns, and their names in a message. A server of version 1.2.0 would drop them."""


def from_row(row: ShopVersion, known: Shop) -> Shop:
    """Return the settings of a stored version. Its promotions are read, unless `known` has the same ones."""
    return replace(
        Shop.decode(row.document).with_set_up_days(row.set_up_until),
        promotions=_read_promotions(row, known),
        promotions_id=row.promotions_id,
        loyalty=row.loyalty,
        favourites=tuple(row.favourites),
        saved_discounts=tuple(row.saved_discounts),
        quote_days=row.quote_days or Shop.quote_days,
        payment_methods=tuple(
            OwnMethod(one.method, one.name, one.method in row.methods_keeping_excess) for one in row.payment_methods
        ),
        **{name: row[name] for name in (*FOR_INVOICES, *FOR_PAPERS)},
    )


def _read_promotions(row: ShopVersion, known: Shop) -> tuple[Promotion, ...]:
    if row.promotions_id == known.promotions_id:
        return known.promotions
    return shop_version_rows.read_promotions(row.promotions_id) if row.promotions_id else ()


def insert(shop: Shop, listed: Change | None) -> bool:
    """Store a version, with its row in the list of changes. Return False if another request has stored it first."""
    names = {*_IN_COLUMNS, *FOR_INVOICES, *FOR_PAPERS, "promotions_id", "payment_methods", "quote_days"}
    defaults = {name: getattr(Shop, name) for name in names}
    document = replace(shop.with_set_up_days({}), **defaults).encode()  # the JSON leaves defaults out
    columns = {name: getattr(shop, name) for name in names - {"promotions", "payment_methods"} if getattr(shop, name)}
    if shop.quote_days == Shop.quote_days:  # servers of 1.4.0 restore no backup with a value here
        del columns["quote_days"]
    if shop.payment_methods:
        columns["payment_methods"] = [PaymentMethod(method=one.method, name=one.name) for one in shop.payment_methods]
    if keeping_excess := {one.method for one in shop.payment_methods if one.keeps_excess}:
        columns["methods_keeping_excess"] = keeping_excess
    if shop.set_up_days:
        columns["set_up_until"] = shop.set_up_days
    change_id = uuid4()
    write = partial(shop_version_rows.insert, shop.version, document or "{}", change_id=change_id, **columns)
    return change_plans.make(listed, write, plan_id=change_id, shop_version=shop.version)


def require_upgrades(before: Shop, after: Shop) -> None:
    """Raise `UpgradeUnfinished` for a change that an older server would drop."""
    for name, what in _IN_COLUMNS.items():
        if getattr(after, name) != getattr(before, name):
            upgrades.TO_1_1.require_finished(what)
    if any(getattr(after, name) != getattr(before, name) for name in FOR_INVOICES):
        upgrades.TO_1_2.require_finished("A detail for invoices")
    for name, what in FOR_PAPERS.items():
        if getattr(after, name) != getattr(before, name):
            upgrades.TO_1_3.require_finished(what)
    if after.payment_methods != before.payment_methods:
        upgrades.TO_1_4.require_finished("A payment method")
    _require_upgrade_to_1_5(before, after)


def _require_upgrade_to_1_5(before: Shop, after: Shop) -> None:
    if any(one.account == SOLD_AHEAD for one in after.accounts):  # 1.4.0 would refuse the list that it shows
        upgrades.TO_1_5.require_finished("A number for goods sold ahead")
    if after.quote_days != before.quote_days:
        upgrades.TO_1_5.require_finished("A limit for the days of a quote")
    if any(one.keeps_excess for one in after.payment_methods):
        upgrades.TO_1_5.require_finished("A payment method that keeps the excess")
    if any(one.account == KEPT_EXCESS for one in after.accounts):
        upgrades.TO_1_5.require_finished("A number for the kept excess")
    if after.set_up_days != before.set_up_days:
        upgrades.TO_1_5.require_finished("A last day of set-up")
