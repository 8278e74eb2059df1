"""Reads purchase orders, and deliveries against them. The rows of one order become one line."""

import re
from datetime import datetime
from decimal import Decimal
from functools import cache
from typing import TYPE_CHECKING, Any

from store_manager.models.consignments import MAX_LINES, ConsignmentStatus
from store_manager.models.locations import MAIN
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.layout.purchase_columns import OWN_ORDERS
from store_manager.services.spreadsheets.readers import packs
from store_manager.services.spreadsheets.readers.costs import SupplierReader, counted_field
from store_manager.services.spreadsheets.readers.rows import Row, Skip, Source
from store_manager.services.spreadsheets.sheets import Line, Sheet, WrongCell
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterator

_PARTLY, _CANCELLED = "partly", "cancelled"
_STATUSES = {
    _PARTLY: "parti?(al|ally|ly|el|elle|ellement)( .+)?|.+ (partiel|parcial).*|parcial.*",
    ConsignmentStatus.CLOSED: (
        "complete[de]?|closed|done|(fully )?received|terminee?|recue?|(clotur|ferm|livr)ee?|cerrad[oa]|recibid[oa]"
    ),
    ConsignmentStatus.SENT: (
        "sent|approved|ordered|open|confirmed|submitted|(envoy|approuv|confirm|valid|command)ee?|enviad[oa]"
    ),
    ConsignmentStatus.DRAFT: "draft|pending|new|rfq|brouillon|en attente|borrador|pendiente",
    _CANCELLED: "cancell?ed|rejected|void|voided|(annul|refus|rejet)ee?|(cancel|anul|rechaz)ad[oa]",
}
_OF_THE_ORDER = ("supplier", "order_status", "freight", "location")
"""The fields that an order has once. One of its rows is enough to give them."""


class _OrderReader(SupplierReader):
    """What orders and deliveries share. Each row first becomes a line with one item."""

    _size = 1
    """The units in each piece of the last item: more than 1 if its row names a pack."""
    _price_per = 1
    """The units that the cost of the last item is for."""

    def read_item(self, row: Row, field: str) -> dict[str, Any] | None:
        """Return the product of a row, its units in this field and its cost; None if it names no product."""
        if (named := self.require_product(row)) is None:
            return None
        product, self._size = packs.unpack(row, named, self.target)
        self._price_per = product.price_per
        if not product.tracked:
            row.report("sku", Fault("no_stock_kept", name=product.name))
        units = self.count(row, field, are_cases=field == "cases")
        row.item.quantity = units // self._size
        cost = self.value_row(row, product, units, self._size)
        if units and self.layout.program is not OWN_ORDERS:
            self.check_cost(row, product, cost)
        if cost is None and (given := row.get("cost")) is not None and not Decimal(given):
            row.notes.append(Fault("no_cost", sentence="free_goods"))
            cost = "0"
        return {"sku": product.sku, **({} if cost is None else {"unit_cost": cost}), "quantity": units}

    def count(self, row: Row, field: str, *, are_cases: bool = False) -> int:
        """Return a quantity of a row in the units of its product; 0 if it is empty or wrong."""
        self.put_units(row, field, row.get(field), are_cases=are_cases)
        units: int = row.values.pop(field, 0)
        if units < 0:
            row.report(field, Fault("negative_units", text=units))
        return max(units, 0) * self._size

    def less_rejected(self, row: Row, received: int) -> int:
        """Return the received units that the shop has kept."""
        if rejected := self.count(row, "rejected"):
            row.notes.append(Fault("less_rejected"))
        if rejected > received:
            row.report("rejected", Fault("too_many_rejected"))
        return max(received - rejected, 0)

    def put_freight(self, row: Row, freight: str | None) -> None:
        """Give the line its freight, unless that is missing or 0."""
        if freight and Decimal(freight):
            row.put("freight", self.round_money(Decimal(freight)))

    def combine(self, rows: Iterator[Row], sheet: Sheet) -> Iterator[Line]:
        """Yield a line for each order. A wrong cell in one of its rows refuses it as a whole."""
        orders: dict[str, Line] = {}
        for row in rows:
            line = orders.setdefault(normalize_code(row.values.get("number", f"\n{row.number}")), row.line)
            line.depends_on += (row.number,)
            if line is not row.line:
                self._add_row(line, row)
        for line in orders.values():
            if len(line.values.get("items", ())) > MAX_LINES:
                fault = Fault("too_many_items", limit=MAX_LINES)
                line.wrong.append(WrongCell(str(line.row), fault.reason, fault.say(sheet.language)))
                line.refused = True
            self.finish(line, sheet)
            yield line

    def _add_row(self, line: Line, row: Row) -> None:
        for name, value in list(row.values.items()):
            if name == "items":
                line.values.setdefault(name, []).extend(value)
            elif name == "expected_on":
                line.values[name] = max(value, line.values.get(name, value))
            elif name != "number" and _differs(line.values.setdefault(name, value), value):
                row.report(name, Fault("other_order", row=line.row))
        line.wrong += row.line.wrong
        line.refused |= row.line.refused

    def finish(self, line: Line, sheet: Sheet) -> None:
        """Change a line once it has all its rows."""


def _differs(one: Any, other: Any) -> bool:
    return normalize_code(str(one)) != normalize_code(str(other))


class PurchaseReader(_OrderReader):
    """Purchase orders. Only an order that is complete or partly received adds to the stock."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        self._is_stored = cache(lambda number: self.target.find_order(number) is not None)
        self._order_rows: dict[tuple[str, str], Row] = {}
        """By order and field: the first row that gives it."""
        if "order" not in self.layout.fields and not self.hints.reference:
            raise Fault("reference_missing", sentence="order_number_missing")
        if "supplier" not in self.layout.fields and not self.hints.supplier:
            raise Fault("supplier_missing")

    def survey(self, row: Row) -> None:
        """Note what a row says of its whole order."""
        super().survey(row)
        for field in row.filled.keys() & _OF_THE_ORDER:
            self._order_rows.setdefault((normalize_code(row.raw("order")), field), row)

    def _row_with(self, row: Row, field: str) -> Row:
        """Return the row that gives a field for this row's order: itself if it has the field, or if no row has."""
        return row if field in row.filled else self._order_rows.get((normalize_code(row.raw("order")), field), row)

    def supplier_of(self, row: Row) -> str:
        """Return the supplier of a row's order."""
        return super().supplier_of(self._row_with(row, "supplier"))

    def read(self, row: Row) -> None:
        """Make a line of one item and its order. Raises Skip for an order that is cancelled or stored, or no units."""
        status = self._read_status(row)
        if self.layout.program is OWN_ORDERS and self._is_stored(row.raw("order")):
            raise Skip("copy", sentence="order_stored")  # its goods would arrive a second time
        has_order_column = "order" in self.layout.fields
        if has_order_column:
            row.require("order")
        row.require("quantity")
        item = self._read_ordered_item(row, status)
        row.values.clear()
        row.put("number", row.get("order") if has_order_column else self.hints.reference)
        if item:
            row.put("items", [item])
        row.put("status", ConsignmentStatus.SENT if status == _PARTLY else status)
        self._read_order_details(row)

    def _read_ordered_item(self, row: Row, status: str | None) -> dict[str, Any] | None:
        """Return a row's item with its ordered units, and any received and free ones; None if it names no product.

        Only received units can be free: of 10 ordered, 4 received and 6 free, the item has 4 free.
        Raises Skip for an item without units, unless its row is wrong.
        """
        item = self.read_item(row, "quantity")
        ordered = item["quantity"] if item else 0
        if not ordered and self.layout.program is OWN_ORDERS:  # it arrived without being ordered
            ordered = self.count(row, "received")
        if item is None:
            self.count(row, "free")  # a wrong cell there is reported, too
            return None
        if not ordered and not row.line.refused:
            raise Skip("no_value")
        item["quantity"] = ordered
        received = self._read_received(row, status, ordered)
        free = min(self.count(row, "free"), received)
        if received:
            item["received"] = received
        if free:
            item["free"] = free
        return item

    def _read_order_details(self, row: Row) -> None:
        """Give the line its supplier, location, freight and expected day. All but the day may be in another row."""
        row.put("supplier", self._row_with(row, "supplier").get("supplier") or self.hints.supplier)
        if "supplier" not in row.values:
            row.require("supplier")
        location = self.locations.locate(self._row_with(row, "location"))
        if location != MAIN:
            row.put("location", location)
        self.put_freight(row, self._row_with(row, "freight").get("freight"))
        expected_at = row.get("expected_on")
        if expected_at:
            expected_on = datetime.fromisoformat(expected_at).astimezone(self.target.timezone).date()
            row.put("expected_on", expected_on.isoformat())

    def _read_status(self, row: Row) -> str | None:
        status_row = self._row_with(row, "order_status")
        if not (word := status_row.word("order_status")):
            return None
        status = next((status for status, words in _STATUSES.items() if re.fullmatch(words, word)), None)
        if status == _CANCELLED:
            raise Skip("cancelled", sentence="order_cancelled")
        if status is None:
            row.report("order_status", Fault("unknown_order_status", text=status_row.raw("order_status")))
        elif status == ConsignmentStatus.DRAFT:
            row.notes.append(Fault("draft_status", text=status_row.raw("order_status").lower()))
        return status

    def _read_received(self, row: Row, status: str | None, ordered: int) -> int:
        """Return the units that an item adds to the stock.

        | The order is                                    | Units                                |
        |-------------------------------------------------|--------------------------------------|
        | a draft, or sent according to another program   | 0                                    |
        | closed, and the file has no column of receipts  | the ordered less the rejected ones   |
        | anything else                                   | the received less the rejected ones  |
        """
        received = self.count(row, "received")
        # The store's own orders stay SENT while only a part has arrived.
        is_only_sent = status == ConsignmentStatus.SENT and self.layout.program is not OWN_ORDERS
        if status == ConsignmentStatus.DRAFT or is_only_sent:
            if received:
                row.notes.append(Fault("receipt_ignored"))
            return 0
        if status == ConsignmentStatus.CLOSED and "received" not in self.layout.fields:
            row.notes.append(Fault("received_in_full"))
            received = ordered
        kept = self.less_rejected(row, received)
        if kept:
            row.notes.append(Fault("adds_stock"))
        if kept > ordered:
            row.notes.append(Fault("more_than_ordered"))
        return kept

    def finish(self, line: Line, sheet: Sheet) -> None:
        """Leave out the freight of an order of which nothing has arrived."""
        if not any("received" in item for item in line.values.get("items", ())):
            notes = [Fault("freight_left_out")] if line.values.pop("freight", None) else []
            notes += [] if "status" in line.values or line.refused else [Fault("becomes_draft")]
            sheet.add_notes(line.row, notes)


class ArrivalReader(_OrderReader):
    """A delivery against one purchase order."""

    def read(self, row: Row) -> None:
        """Read the units that arrived. Without a cost, they have that of the order."""
        field = counted_field(row)
        if field not in row.filled or row.get(field) == 0:
            raise Skip("no_value")
        item = self.read_item(row, field)
        kept = self._count_kept(row, item["quantity"]) if item else 0
        row.item.quantity = kept // self._size
        if not kept and not row.line.refused:
            raise Skip("no_value")
        row.values.clear()
        row.put("number", self.layout.purchase_order)
        if item:
            if expires_on := row.get("expires_on"):
                item["expires_on"] = expires_on
            row.put("items", self._list_items(row, item, kept))
        if self.hints.allow_more:
            row.put("allow_more", self.hints.allow_more)
        self.put_freight(row, row.get("freight"))

    def _count_kept(self, row: Row, delivered: int) -> int:
        """Return the units that were not rejected, and lower the row's amount to theirs."""
        kept = self.less_rejected(row, delivered)
        if kept != delivered and row.item.amount:
            row.item.amount = Decimal(self.round_money(row.item.amount * kept / delivered))
        return kept

    def _list_items(self, row: Row, item: dict[str, Any], kept: int) -> list[dict[str, Any]]:
        """Return the item with its kept units. It becomes two items if a single unit cost would lose cents."""
        is_kept_in_full = kept == item["quantity"] and not row.line.refused
        if is_kept_in_full and row.item.amount is not None:
            self.keep_total(row, self._price_per, kept)
        if row.parts:
            return [item | {"quantity": part["delta"], "unit_cost": part["unit_cost"]} for part in row.parts]
        return [item | {"quantity": kept}]
