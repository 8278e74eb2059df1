"""The shop's settings. Each change stores a new version, and an order keeps the version that it used.

Each process holds the newest version in memory and reads it again every `REFRESH_S`, so a sale costs no read.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import date, datetime
from decimal import Decimal  # noqa: TC003 - `JsonValue` reads the annotations
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any
from uuid import (
    UUID,
    uuid4,
)

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import products as product_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import shop_versions as shop_version_rows
from store_manager.dao.caches import StoreCache
from store_manager.database import context
from store_manager.errors import Contended, FieldError, NotFound, RequestInvalid, field_error
from store_manager.models.claims import ResourceState
from store_manager.models.locations import MAIN
from store_manager.models.order_money import JsonValue
from store_manager.models.parties import DETAILS
from store_manager.models.shop import LoyaltyRule, PaymentMethod, Promotion, SavedDiscount, ShopVersion  # noqa: TC001
from store_manager.services.access import callers
from store_manager.services.indexes import change_plans
from store_manager.services.requests import optimistic_locking
from store_manager.services.shop import savings
from store_manager.services.system import upgrades
from store_manager.services.text import addresses, normalization, scale_labels

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Iterator

    from store_manager.models import User
    from store_manager.models.changes import Change
    from store_manager.models.products import Product

REFRESH_S = 5.0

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


@dataclass
class Rate(JsonValue):
    """The percent of a tax from a local day on, or from the beginning."""

    percent: Decimal
    first_day: date | None = None


@dataclass
class Tax(JsonValue):
    """A tax, its names on receipts, and the shop's registration `number` for it."""

    code: str
    rates: tuple[Rate, ...]
    name: str | None = None
    name_fr: str | None = None
    number: str | None = None

    def percent_on(self, day: date) -> Decimal | None:
        """Return the percent on a local day, or None before the first rate."""
        begun = {first: rate.percent for rate in self.rates if (first := rate.first_day or date.min) <= day}
        return begun[max(begun)] if begun else None


@dataclass
class TaxClass(JsonValue):
    """The codes of the taxes on a kind of product."""

    name: str
    taxes: tuple[str, ...] = ()


@dataclass
class Till(JsonValue):
    """A till: the code by which requests name it, a name for people, and its location, which never changes."""

    till: str
    name: str | None = None
    location: str = MAIN


@dataclass
class Location(JsonValue):
    """A shop or warehouse of the chain. What it leaves out is as in the chain's settings."""

    location: str
    name: str
    address: str | None = None
    phone: str | None = None
    timezone: str | None = None
    tax_classes: tuple[TaxClass, ...] = ()
    """The classes that have other taxes here."""
    closed: bool = False
    request: tuple[str, ...] = ()
    """The idempotency key and the digest of the request that added it."""


@dataclass
class Account(JsonValue):
    """The number that an account of the journal has in the shop's own books."""

    account: str
    number: str


@dataclass
class Shop(JsonValue):
    """One version of the settings. Version 0 is a shop that has configured nothing."""

    version: int = 0
    name: str | None = None
    address: str | None = None
    phone: str | None = None
    business_number: str | None = None
    receipt_footer: str | None = None
    language: str = "en"
    prices_include_tax: bool = False
    cash_step: Decimal | None = None
    taxes: tuple[Tax, ...] = ()
    tax_classes: tuple[TaxClass, ...] = ()
    default_tax_class: str | None = None
    tills: tuple[Till, ...] = ()
    locations: tuple[Location, ...] = ()
    """Empty until the first location is added or changed."""
    accounts: tuple[Account, ...] = ()
    scale_label_layout: str = scale_labels.FIVE_DIGITS
    scale_label_value: str = scale_labels.QUANTITY
    chosen_timezone: str | None = None
    """The owner's choice. `regions.timezone_of` returns the time zone that applies."""
    promotions: tuple[Promotion, ...] = ()
    promotions_id: UUID | None = None
    """Names the stored promotions. Versions with the same ones share it."""
    loyalty: LoyaltyRule | None = None
    favourites: tuple[UUID, ...] = ()
    saved_discounts: tuple[SavedDiscount, ...] = ()
    payment_methods: tuple[PaymentMethod, ...] = ()
    street: str | None = None
    postcode: str | None = None
    city: str | None = None
    country: str | None = None
    tax_number: str | None = None
    invoice_note: str | None = None
    province: str | None = None
    iban: str | None = None
    logo_id: UUID | None = None
    updated_at: datetime | None = None
    updated_by: str | None = None
    timezone: str | None = None
    """Set only by `at`, for a location with a time zone of its own."""

    @property
    def all_locations(self) -> tuple[Location, ...]:
        """The locations, open and closed, the main one first."""
        return self.locations or (Location(MAIN, self.name or "Main"),)

    @property
    def is_chain(self) -> bool:
        """Whether the store has several locations."""
        return len(self.locations) > 1

    @property
    def printed_address(self) -> str | None:
        """The address that papers show: the free text if there is one, else the lines in the country's form."""
        return self.address or addresses.write(self, self.country) or None

    @property
    def printed_tax_number(self) -> str | None:
        """The tax number that receipts add, unless they already show it as that of a tax or of the business."""
        numbers = (self.tax_number, self.business_number, *(tax.number for tax in self.taxes))
        own, *shown = ("".join(filter(str.isalnum, one or "")).upper() for one in numbers)
        return None if any(own in one for one in shown) else self.tax_number

    @cached_property
    def offers(self) -> tuple[savings.Offer, ...]:
        """The promotions in the form for computing."""
        return tuple(map(savings.offer_of, self.promotions))

    def list_amounts(self) -> Iterator[tuple[str, Decimal | None]]:
        """Yield each amount of money, apart from the cash step, with the name of its setting."""
        yield from (("saved_discounts", one.amount) for one in self.saved_discounts)
        yield from (("promotions", one[name]) for one in self.promotions for name in ("amount", "price", "minimum"))
        yield "loyalty", self.loyalty.per if self.loyalty else None

    def find_location(self, code: str) -> Location | None:
        """Return the location with this code."""
        return next((one for one in self.all_locations if one.location == code), None)

    def location_of_till(self, till: str) -> str | None:
        """Return the location of a till, or None if the settings lack the till."""
        return next((one.location for one in self.tills if one.till == till), None)

    def at(self, location: str) -> Shop:
        """Return the settings as they apply at a location: with its address, phone and taxes of each class."""
        found = self.find_location(location) if self.locations else None
        if found is None:
            return self
        own = {normalization.normalize_category(one.name): one.taxes for one in found.tax_classes}
        classes = (
            TaxClass(one.name, own.get(normalization.normalize_category(one.name), one.taxes))
            for one in self.tax_classes
        )
        return replace(
            self,
            address=found.address or self.address,
            phone=found.phone or self.phone,
            timezone=found.timezone,
            tax_classes=tuple(classes) if own else self.tax_classes,
        )

    def find_class(self, name: str) -> TaxClass | None:
        """Return the tax class with this name. Names are compared as categories are."""
        exact = next((one for one in self.tax_classes if one.name == name), None)
        same = normalization.normalize_category
        return exact or next((one for one in self.tax_classes if same(one.name) == same(name)), None)

    def rates(self, tax_class: str | None, day: date) -> dict[str, Decimal]:
        """Return the percent of each tax of a class on a local day. Raises `RequestInvalid` for an unknown class."""
        name = tax_class or self.default_tax_class
        if name is None:
            return {}
        found = self.find_class(name)
        if found is None:
            raise RequestInvalid("The tax class is unknown.", list(self.unknown_names([name])))
        percents = {tax.code: tax.percent_on(day) for tax in self.taxes if tax.code in found.taxes}
        return {code: percent for code, percent in percents.items() if percent is not None}

    def exemptions(self, user: User | None) -> tuple[str, ...]:
        """Return the codes of the taxes that a customer does not pay."""
        if user is None or not user.tax_exemption:
            return ()
        named = split_codes(user.exempt_from)
        return tuple(tax.code for tax in self.taxes if not named or tax.code in named)

    def unknown_names(
        self, tax_classes: Iterable[str | None], till: str | None = None, taxes: Iterable[str] = ()
    ) -> Iterator[FieldError]:
        """Yield an error for each of these names that the settings lack."""
        for name in tax_classes:
            if name is not None and self.find_class(name) is None:
                yield _unknown("tax_class", name, [one.name for one in self.tax_classes])
        if till is not None and till not in (tills := [one.till for one in self.tills]):
            yield _unknown("till", till, tills)
        codes = [tax.code for tax in self.taxes]
        yield from (_unknown("exempt_from", code, codes) for code in taxes if code not in codes)


def _unknown(param: str, name: str, known: list[str]) -> FieldError:
    return FieldError(param, f"names {name!r}, but the shop's settings have {', '.join(known) or 'none'}")


def split_codes(text: str | None) -> list[str]:
    """Return the tax codes in a text such as `gst, qst`."""
    return normalization.normalize_code(text or "").replace(",", " ").replace(";", " ").split()


_newest = StoreCache[Shop | None](lambda: None)
"""The newest version that this process has seen."""


def current(tax_classes: Iterable[str | None] = (), till: str | None = None, taxes: Collection[str] = ()) -> Shop:
    """Return the settings from memory.

    If they lack one of the given names, they are read again. Raises `RequestInvalid` if they still lack it.
    """
    shop, classes = _newest.value, dict.fromkeys(tax_classes)
    if shop is None or any(shop.unknown_names(classes, till, taxes)):
        with context.statements(stats=None):  # the read serves the process, so it is no cost of this request
            shop = read()
        if errors := list(shop.unknown_names(classes, till, taxes)):
            raise RequestInvalid(f"`{errors[0].param}` {errors[0].message}.", errors)
    return shop


def remembered() -> Shop:
    """Return the settings that this process has last read. It sends no statement, so it needs no connection."""
    return _newest.value or Shop()


def require_known(values: dict[str, Any]) -> None:
    """Raise `RequestInvalid` if the values of a product or customer name a class or tax that the shop lacks.

    Raises `UpgradeUnfinished` for a customer's details for invoices that an older server would not erase.
    """
    if any(values.get(name) for name in DETAILS):
        upgrades.TO_1_2.require_finished("A customer's address or number")
    if values.get("province"):
        upgrades.TO_1_3.require_finished("A customer's province")
    if values.get("tax_class") or values.get("exempt_from"):
        current([values.get("tax_class")], taxes=split_codes(values.get("exempt_from")))


def read(*, serial: bool = False) -> Shop:
    """Read the newest settings from the database."""
    row, known = shop_version_rows.find_newest(serial=serial), remembered()
    if row and known.promotions and (row.version, row.promotions_id) == (known.version, known.promotions_id):
        return known  # it has its `offers` ready
    return _remember(_from_row(row) if row else Shop())


def _from_row(row: ShopVersion) -> Shop:
    key, known = row.promotions_id, remembered()
    promotions = (
        known.promotions if key == known.promotions_id else shop_version_rows.read_promotions(key) if key else ()
    )
    return replace(
        Shop.decode(row.document),
        promotions=promotions,
        promotions_id=key,
        loyalty=row.loyalty,
        favourites=tuple(row.favourites),
        saved_discounts=tuple(row.saved_discounts),
        payment_methods=tuple(row.payment_methods),
        **{name: row[name] for name in (*FOR_INVOICES, *FOR_PAPERS)},
    )


def _insert(shop: Shop, listed: Change | None) -> bool:
    names = {*_IN_COLUMNS, *FOR_INVOICES, *FOR_PAPERS, "promotions_id", "payment_methods"}
    document = replace(shop, **{name: getattr(Shop, name) for name in names}).encode()
    columns = {name: getattr(shop, name) for name in names - {"promotions"} if getattr(shop, name)}
    change_id = uuid4()
    write = partial(shop_version_rows.insert, shop.version, document or "{}", change_id=change_id, **columns)
    return change_plans.make(listed, write, plan_id=change_id, shop_version=shop.version)


def _remember(shop: Shop) -> Shop:
    if shop.version >= (_newest.value or shop).version:  # a slow read must not bring old rates back
        _newest.value = shop
    return shop


def list_all_tills() -> set[str]:
    """Return the tills of all versions of the settings."""
    return {one.till for row in shop_version_rows.list_all() for one in Shop.decode(row.document).tills}


def at_version(version: int) -> Shop:
    """Return the settings as they were. Raises `NotFound`."""
    if version == 0:
        return Shop()
    if (newest := current()).version == version:
        return newest
    row = shop_version_rows.find(version)
    if row is None:
        raise NotFound(f"The shop's settings have no version {version}.")
    return _from_row(row)


def change(
    changes: dict[str, Any],
    version: int | None = None,
    require_removable: Callable[[str], None] = lambda _: None,
    find_former_location: Callable[[str], str | None] = lambda _: None,
    on_valid: Callable[[Shop], None] = lambda _: None,
) -> Shop:
    """Store a new version with these changes, if the newest one is `version`. None accepts any version.

    `require_removable` gets each till that the change removes, and raises to keep it.
    `find_former_location` gets each new till of a chain, and returns the location of its earlier shifts, if any.
    `on_valid` gets the new settings after all checks and before they are stored, again after a race.
    Raises `VersionStale`, `UpgradeUnfinished`, and `RequestInvalid` if the settings would contradict each other or the
    products.
    """
    given = Shop.from_json(changes | {"favourites": map(str, changes.get("favourites", ()))})

    def apply(before: Shop) -> Shop:
        optimistic_locking.check_version(before.version, version)
        after = replace(before, **{name: getattr(given, name) for name in changes})
        if "tills" in changes:
            after.tills = tuple(_locate_tills(before, changes["tills"], find_former_location))
        if after == before:
            on_valid(after)
            return before
        if after.chosen_timezone != before.chosen_timezone:
            upgrades.TO_1_1.require_finished("A choice of the time zone")
        if (after.scale_label_layout, after.scale_label_value) != (before.scale_label_layout, before.scale_label_value):
            upgrades.TO_1_1.require_finished("A change of how scale labels are read")
        errors = [*_find_repeats(after), *_find_contradictions(after), *_find_empty_amounts(after)]
        errors += _find_unknown_favourites(before, after)
        if errors := errors or _find_classes_in_use(before, after):
            raise RequestInvalid("These settings are not valid.", errors)
        for till in sorted({one.till for one in before.tills} - {one.till for one in after.tills}):
            require_removable(till)
        on_valid(after)
        return after

    return update(apply)


def update(apply: Callable[[Shop], Shop], describe: Callable[[Shop, Shop], Change | None] = lambda *_: None) -> Shop:
    """Store what `apply` makes of the newest settings, unless it is the same. After a race, `apply` runs again.

    `describe` gets the settings before and after, and returns a row for the list of changes.
    Raises `UpgradeUnfinished`.
    """
    for _ in conditional.attempts():
        before = read(serial=True)
        after = apply(before)
        if after == before:
            return before
        _require_upgrades(before, after)
        after = replace(after, version=before.version + 1, updated_at=clocks.now(), updated_by=callers.caller_name())
        if after.promotions != before.promotions:  # a list that no version comes to name does no harm
            after.promotions_id = shop_version_rows.insert_promotions(after.promotions) if after.promotions else None
        if _insert(after, describe(before, after)):
            return _remember(after)
    raise Contended("Other requests kept changing the shop's settings.")


def _require_upgrades(before: Shop, after: Shop) -> None:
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


def _locate_tills(
    before: Shop, given: list[dict[str, Any]], find_former_location: Callable[[str], str | None]
) -> Iterator[Till]:
    """Yield these tills, each known one at its location. Raises `RequestInvalid` if one would move."""
    are_open = [one.location for one in before.all_locations if not one.closed]
    for index, values in enumerate(given):
        till, param = Till.from_json(values), f"tills[{index}].location"
        former = before.location_of_till(till.till) or (find_former_location(till.till) if before.is_chain else None)
        if former and values.get("location", former) != former:
            raise field_error(param, f"must stay {former}: give another location a till with a new code")
        if not former and till.location not in are_open:
            raise field_error(param, f"must be an open location: {', '.join(are_open)}")
        yield replace(till, location=former or till.location)


def find_class_errors(shop: Shop, location: Location) -> Iterator[FieldError]:
    """Yield an error for each class or tax that a location repeats, or that the chain lacks."""
    seen = set()
    for index, one in enumerate(location.tax_classes):
        param, normalized = f"tax_classes[{index}]", normalization.normalize_category(one.name)
        yield from (replace(error, param=f"{param}.name") for error in shop.unknown_names([one.name]))
        yield from (replace(error, param=f"{param}.taxes") for error in shop.unknown_names((), taxes=one.taxes))
        if normalized in seen or len(set(one.taxes)) < len(one.taxes):
            yield FieldError(param, "repeats a class or a tax")
        seen.add(normalized)


def _find_repeats(shop: Shop) -> Iterator[FieldError]:
    lists: dict[str, list[Any]] = {
        "taxes[{}].code": [tax.code for tax in shop.taxes],
        "tax_classes[{}].name": [normalization.normalize_category(one.name) for one in shop.tax_classes],
        "tills[{}].till": [one.till for one in shop.tills],
        "accounts[{}].account": [one.account for one in shop.accounts],
        "favourites[{}]": list(shop.favourites),
        "saved_discounts[{}].name": [normalization.normalize_category(one.name) for one in shop.saved_discounts],
        "payment_methods[{}].method": [one.method for one in shop.payment_methods],
        "payment_methods[{}].name": [normalization.normalize_category(one.name) for one in shop.payment_methods],
    }
    for index, tax in enumerate(shop.taxes):
        lists[f"taxes[{index}].rates[{{}}].from"] = [rate.first_day for rate in tax.rates]
    for index, one in enumerate(shop.tax_classes):
        lists[f"tax_classes[{index}].taxes[{{}}]"] = list(one.taxes)
    for param, values in lists.items():
        for index, value in enumerate(values):
            if value in values[:index]:
                yield FieldError(param.format(index), "repeats an earlier one")


def _find_contradictions(shop: Shop) -> Iterator[FieldError]:
    for index, one in enumerate(shop.tax_classes):
        for error in shop.unknown_names((), taxes=one.taxes):
            yield replace(error, param=f"tax_classes[{index}].taxes")
    for error in shop.unknown_names([shop.default_tax_class]):
        yield replace(error, param="default_tax_class")
    for location in shop.locations:
        for error in find_class_errors(shop, location):
            param = "taxes" if error.param.endswith(".taxes") else "tax_classes"
            yield FieldError(param, f"must keep what the location {location.location} uses: it {error.message}")
    if shop.taxes and shop.default_tax_class is None:
        yield FieldError("default_tax_class", "is required in a shop with taxes")
    if shop.cash_step == 0:
        yield FieldError("cash_step", "must be more than 0, or null for no rounding")


def _find_empty_amounts(shop: Shop) -> Iterator[FieldError]:
    if shop.loyalty and not shop.loyalty.per:
        yield FieldError("loyalty", "must have a `per` of more than 0, or be null for no points")
    for index, discount in enumerate(shop.saved_discounts):
        if (discount.percent is None) == (discount.amount is None) or not (discount.percent or discount.amount):
            yield FieldError(f"saved_discounts[{index}]", "must have either `percent` or `amount`, of more than 0")


def list_favourite_variants(shop: Shop) -> list[Product]:
    """Return the favourites that have a family, also the retired ones."""
    found = product_rows.find_many(shop.favourites)
    return [found[key] for key in shop.favourites if key in found and found[key].family]


def _find_unknown_favourites(before: Shop, after: Shop) -> Iterator[FieldError]:
    """Yield an error for each added favourite that is not on sale. One that was retired later may stay."""
    added = set(after.favourites) - set(before.favourites)
    found = product_rows.find_many(added) if added else {}
    for index, key in enumerate(after.favourites):
        if key in added and (key not in found or found[key].state != ResourceState.ACTIVE):
            yield FieldError(f"favourites[{index}]", f"no such product, or it is retired: {key}")


def _find_classes_in_use(before: Shop, after: Shop) -> list[FieldError]:
    """Return an error if a product has a class that is being removed. Only a removal reads the catalogue."""
    if all(after.find_class(one.name) for one in before.tax_classes):
        return []
    for page in scanned_rows.scan_products():
        for product in page.items:
            if product.state == ResourceState.ACTIVE and product.tax_class and not after.find_class(product.tax_class):
                return [FieldError("tax_classes", f"must keep {product.tax_class!r}: the product {product.sku} has it")]
    return []
