"""How the value of an upgraded store's stock differs from the one that version 1.5.0 has stored, at the end of a day.

`Stock.value` and the movements' values are those of that version. Nothing has written them since the upgrade.
"""

from __future__ import annotations

from collections import defaultdict
from datetime import date, datetime, timedelta
from functools import partial
from itertools import takewhile
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import former_costs as former_cost_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.errors import NotFound, field_error
from store_manager.models.locations import ALL
from store_manager.models.stocks import StockPlace
from store_manager.money import ZERO
from store_manager.services.purchasing import transit
from store_manager.services.reports import journal_files, month_closings, stock_scans
from store_manager.services.reports.accounting import JournalLine
from store_manager.services.reports.sales import DayRange
from store_manager.services.reports.stock_journal import GOODS_IN_TRANSIT, INVENTORY
from store_manager.services.requests import long_reports, paging
from store_manager.services.shop import shop
from store_manager.services.shop.values import SOLD_AHEAD
from store_manager.services.stock.lots import Lot, at_unit_cost
from store_manager.services.system import past_upgrades, upgrades
from store_manager.services.valuation.accounts import Accounts
from store_manager.services.valuation.bases import Basis
from store_manager.services.valuation.movements import History

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.former_costs import FormerCost
    from store_manager.models.products import Product
    from store_manager.models.stocks import Movement, Stock
    from store_manager.services.reports.journal_files import Choices, JournalFile
    from store_manager.services.reports.stock_scans import Scope
    from store_manager.services.valuation.accounts import Account

DISMISSED_AT = "method_change_dismissed"
"""The name of the metadata entry that says when an owner has last dismissed the notice."""

_REVALUATIONS = "stock_revaluations"


class Notice(NamedTuple):
    """The last whole day with stored values, and whether an owner has seen the change.

    The day is None in a store that this release has created, and until the upgrade is finished.
    """

    last_day: date | None
    is_dismissed: bool


class Worth(NamedTuple):
    """What the books have of a stock. Units without any cost count for nothing."""

    on_hand: Decimal = ZERO
    in_transit: Decimal = ZERO
    sold_ahead: Decimal = ZERO

    @property
    def total(self) -> Decimal:
        """What it has, less what it owes."""
        return self.on_hand + self.in_transit - self.sold_ahead


class ChangedStock(NamedTuple):
    """A stock whose worth has changed with the method."""

    product: Product
    location: str
    former: Worth
    present: Worth

    @property
    def difference(self) -> Decimal:
        """What it has gained."""
        return self.present.total - self.former.total


class Report(NamedTuple):
    """A page of the changed stocks at the end of a day. A store that was never upgraded has no day."""

    day: date | None
    items: list[ChangedStock]
    next: str | None


def read_notice() -> Notice:
    """Return what Home needs to tell of the change."""
    finished_at = _find_finish_time()
    last_day = _find_last_day(finished_at) if finished_at else None
    return Notice(last_day, is_dismissed=bool(metadata_rows.find(DISMISSED_AT)))


def dismiss() -> None:
    """Note that an owner has seen the change. Raises `UpgradeUnfinished`."""
    upgrades.require_finished("Dismissing the change of method")
    metadata_rows.record(DISMISSED_AT, clocks.now().isoformat())


def find_page(scope: Scope, day: date | None, *, limit: int, cursor: str | None) -> Report:
    """Return a page of the changed stocks, by default on the last day with stored values.

    Raises `UpgradeUnfinished`, and `RequestInvalid` for a later day.
    """
    after = paging.decode_cursor(cursor, stock_scans.CURSOR)
    moment = _choose_moment(day)
    if moment is None:
        return Report(None, [], None)
    found, last = stock_scans.read_lines(scope, _Comparison(moment, scope.location).describe, after=after, limit=limit)
    return Report(moment.day, found, last and paging.encode_cursor(last))


def export(scope: Scope, day: date | None, choices: Choices) -> JournalFile:
    """Return the one entry that leads from the stored values to the present ones, in a layout.

    Raises `NotFound` if the store was never upgraded, `ReportNotReady`, and as `find_page` and `journal_files.write`.
    """
    moment = _choose_moment(day)
    if moment is None:
        raise NotFound("This store has always valued its stock by the present method, so there is nothing to book.")
    settings = shop.read()
    basis = Basis.of(settings)
    document = f"stock_method/{moment.day}" + ("" if scope.location == ALL else f"/{scope.location}")
    lines = [
        JournalLine(moment.day, document, account, None, max(ZERO, debit), max(ZERO, -debit))
        for account, debit in _sum_debits(scope, moment).items()
        if debit
    ]
    days = DayRange(moment.day, moment.day, basis.timezone, scope.location)
    closed_until = month_closings.find_closed_until() or date.min
    file = journal_files.write(lines, days, choices, settings, basis.currency, closed_until=closed_until)
    return file._replace(name=f"change-of-method-{file.name}")


class _Moment(NamedTuple):
    """The day that is compared, its last moment, and when the stored values end (naive UTC)."""

    day: date
    at: datetime
    finished_at: datetime


def _find_finish_time() -> datetime | None:
    finished_at = metadata_rows.find(upgrades.FINISHED_AT)
    return datetime.fromisoformat(finished_at) if finished_at else None


def _find_last_day(finished_at: datetime) -> date:
    return Basis.of().day_of(finished_at) - timedelta(days=1)


def _choose_moment(day: date | None) -> _Moment | None:
    upgrades.require_finished("The report on the change of method")
    finished_at = _find_finish_time()
    if finished_at is None:
        return None
    last_day = _find_last_day(finished_at)
    day = day or last_day
    if day > last_day:
        raise field_error("day", f"must be {last_day} or earlier: the former values end with the upgrade")
    return _Moment(day, clocks.bounds_of_day(day, Basis.of().timezone)[1] - clocks.TICK, finished_at)


@long_reports.resumable
def _sum_debits(scope: Scope, moment: _Moment) -> dict[str, Decimal]:
    comparison, after = _Comparison(moment, scope.location), None
    debits = dict.fromkeys((INVENTORY, GOODS_IN_TRANSIT, SOLD_AHEAD, _REVALUATIONS), ZERO)
    while True:
        found, after = stock_scans.read_lines(scope, comparison.describe, after=after, limit=None)
        for stock in found:
            debits[INVENTORY] += stock.present.on_hand - stock.former.on_hand
            debits[GOODS_IN_TRANSIT] += stock.present.in_transit - stock.former.in_transit
            debits[SOLD_AHEAD] -= stock.present.sold_ahead - stock.former.sold_ahead
            debits[_REVALUATIONS] -= stock.difference
        if after is None:
            return debits
        long_reports.advance(stock_scans.estimate_share(after))


class _Comparison:
    """Reads both values of the stocks of a location, or of `ALL`."""

    def __init__(self, moment: _Moment, location: str) -> None:
        self._moment = moment
        self._accounts = Accounts(moment.day, moment.day)
        self._had_sold_ahead_account = not past_upgrades.TO_1_5.was_unfinished_at(moment.at)
        self._in_transit = defaultdict[StockPlace, list[Lot]](list)
        for one in transit.in_transit_at(moment.at, transit.list_transfers(moment.at, location)):
            self._in_transit[StockPlace(one.product_id, one.transfer.head.source)].append(Lot(one.quantity, one.value))

    def describe(
        self, product_ids: list[UUID], locations: list[str], /
    ) -> Iterator[tuple[StockPlace, ChangedStock | None]]:
        """Yield the stocks of these products, each with its change or None."""
        stocks = stock_scans.list_stocks(product_ids, locations)
        products = stock_scans.find_products({stock.place.product_id for stock in stocks})
        former_costs = former_cost_rows.list_many(products)
        accounts = self._accounts.read(products, locations)

        def compare(stock: Stock) -> ChangedStock | None:
            product_id, location = stock.place
            product = products[product_id]
            former = self._read_former(stock, product, former_costs.get(product_id, []))
            present = self._to_worth(accounts[product_id].get(location))
            return None if former == present else ChangedStock(product, location, former, present)

        return stock_scans.describe_each([one for one in stocks if one.place.product_id in products], compare)

    def _to_worth(self, account: Account | None) -> Worth:
        if account is None:
            return Worth()
        _, *balances = account.closing
        return Worth(*(self._accounts.basis.to_money(cents) for _, cents in balances))

    def _read_former(self, stock: Stock, product: Product, former_costs: Sequence[FormerCost]) -> Worth:
        """Return what version 1.5.0 had booked. Where it had no value, the product's cost of that day stood in."""
        cost = next((one.cost for one in former_costs if one.held_until > self._moment.at), product.estimated_cost)
        add_up = partial(_add_up, product, cost)
        on_hand, sold_ahead = _read_stored(stock, self._moment)
        owed = add_up(sold_ahead) if self._had_sold_ahead_account else ZERO
        return Worth(add_up(on_hand), add_up(self._in_transit.get(stock.place, [])), owed)


def _add_up(product: Product, cost: Decimal | None, lots: list[Lot]) -> Decimal:
    stored = sum((lot.value for lot in lots if lot.value is not None), ZERO)
    unknown_units = sum(lot.units for lot in lots if lot.value is None)
    return stored + at_unit_cost(product, unknown_units, cost or ZERO)


def _read_stored(stock: Stock, moment: _Moment) -> tuple[list[Lot], list[Lot]]:
    """Return what a stock had at a moment, and what it had sold ahead.

    Each has the balance of that time, and what was dated back before the upgrade, such as an offline sale.
    """
    if stock.updated_at <= moment.at:
        return [Lot(stock.on_hand, stock.value)], [Lot(*stock.sold_ahead or ())]
    history = History(stock)
    later = list(takewhile(lambda one: one.created_at > moment.at, history.walk_back()))
    version = stock.version - len(later)
    units = stock.on_hand - sum(one.delta for one in later)
    value = (stock.value or ZERO) - sum(one.value_delta or ZERO for one in later)
    is_known = version == 0 or _leaves_known_value(history.get(version))
    owed_units = stock.units_sold_ahead - sum(_sold_ahead_of(one).units for one in later)
    late = [one for one in later if one.dated_at <= moment.at and one.created_at <= moment.finished_at]
    on_hand = [Lot(units, value if is_known else None), *map(_moved_by, late)]
    return on_hand, [_sum_shortage(history.walk_back(version), owed_units), *map(_sold_ahead_of, late)]


def _leaves_known_value(movement: Movement) -> bool:
    """Tell whether the stock had a value after a movement. The undo of its first value leaves none."""
    opening = movement.opening_value
    is_first_value_undone = opening is not None and (movement.delta < 0 or opening < 0)
    return movement.value_delta is not None and not is_first_value_undone


def _moved_by(movement: Movement) -> Lot:
    if movement.value_delta is None:
        return Lot(movement.delta, None)
    return Lot(movement.delta, movement.value_delta - (movement.opening_value or ZERO))


def _sold_ahead_of(movement: Movement) -> Lot:
    return Lot(*movement.sold_ahead or ())


def _sum_shortage(newest_first: Iterator[Movement], units: int) -> Lot:
    """Add up the movements since a shortage of these units began. The stock's own column has lost its value."""
    shortage = Lot()
    while shortage.units != units and (movement := next(newest_first, None)):
        shortage = shortage.plus(_sold_ahead_of(movement))
    return shortage
