"""What was charged for a row and for an order: after discounts, and without tax where the file tells it."""

from __future__ import annotations

import re
from dataclasses import dataclass, fields
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.money import ZERO, minor_unit, round_amount, share
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.layout import sales_columns
from store_manager.services.spreadsheets.layout.header_patterns import squeeze
from store_manager.services.spreadsheets.layout.names import read_header

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Target
    from store_manager.services.spreadsheets.readers.rows import Row

_PERCENTAGE = re.compile("%|percent|pct", re.IGNORECASE)
_AMOUNT = re.compile("amount|value|lineitem|[$€£]", re.IGNORECASE)


def _read(row: Row, field: str) -> Decimal | None:
    text = row.get(field)
    return None if text is None else Decimal(text)


class RowAmounts:
    """Reads the amounts of the rows of one file, by what the names of its columns say.

    The total of a row, such as `Net sales`, is its amount. A plain `Total` above price times quantity is not taken,
    because it may include tax or other rows. Loyverse's taxes are taken off if the shop's prices include tax.
    """

    def __init__(self, layout: Layout, target: Target) -> None:
        self._currency = target.currency
        total, discount = (
            layout.header.names[layout.fields[field][0]] if field in layout.fields else ""
            for field in ("row_total", "row_discount")
        )
        self._is_gross = bool(re.fullmatch(sales_columns.GROSS, squeeze(total)))
        self._is_net = bool(re.fullmatch(sales_columns.NET, squeeze(total))) or (
            "row_total" in layout.assigned.values() and not self._is_gross
        )
        self._is_percentage = bool(_PERCENTAGE.search(discount))
        self._is_amount = bool(
            layout.program.name or _AMOUNT.search(discount) or "row_discount" in layout.assigned.values()
        )
        says_tax = read_header(total).includes_tax
        # Loyverse's sales include the taxes that its prices include.
        self._includes_tax = target.prices_include_tax is not None and bool(
            says_tax or (layout.program.name == sales_columns.LOYVERSE and target.prices_include_tax)
        )
        self._may_include_tax = says_tax is not False and not self._is_net and bool(target.prices_include_tax)

    def read(self, row: Row, units: Decimal) -> tuple[Decimal, Decimal]:
        """Return what so many units were charged, and the discount that was taken off. A credit is negative."""
        price, total = _read(row, "price"), _read(row, "row_total")
        if total is not None and (price is None or self._is_net):
            tax = _read(row, "row_tax") if self._includes_tax else None
            if tax is None and (self._includes_tax or self._may_include_tax):
                row.notes.append(Fault("total_may_have_tax"))
            discount = self._read_discount(row, abs(total), None, is_amount=True) if self._is_gross else ZERO
            return max(ZERO, abs(total) - discount - abs(tax or ZERO)).copy_sign(total), discount
        gross = round_amount(abs(price or ZERO) * units, self._currency)
        discount = self._read_discount(row, gross, None if self._is_gross else total, is_amount=self._is_amount)
        return (gross - discount).copy_sign(min(price or ZERO, total or ZERO)), discount

    def _read_discount(self, row: Row, gross: Decimal, total: Decimal | None, *, is_amount: bool) -> Decimal:
        """Return the discount of a row. Its total, with or without tax, tells what an unclear one means."""
        has_sign = "%" in row.raw("row_discount")
        for column in row.filled.get("row_discount", ()) if has_sign else ():
            row.cells[column] = str(row.cells[column]).replace("%", "")
        number = abs(_read(row, "row_discount") or ZERO)
        if has_sign or self._is_percentage:
            meanings = [gross * number / 100, gross * number]  # a workbook stores 10% as 0.1
        else:
            is_amount = is_amount or bool(_AMOUNT.search(row.raw("row_discount")))
            meanings = [number] if is_amount else [number, gross * number / 100, gross * number]
        meanings = [round_amount(one, self._currency) for one in meanings if one <= gross]
        if total is not None:
            unit, tax = minor_unit(self._currency), abs(_read(row, "row_tax") or ZERO)
            for discount in (*meanings, ZERO):
                if any(abs(gross - discount - charged) <= unit for charged in (abs(total), abs(total) - tax)):
                    return discount
            row.notes.append(Fault("lower_total" if abs(total) < gross else "higher_total"))
            if abs(total) < gross:
                return gross - abs(total)
        if not meanings:
            row.report("row_discount", Fault("discount_too_high", text=row.raw("row_discount")))
        elif len(set(meanings)) == 1 or has_sign:
            return meanings[0]
        else:
            row.notes.append(Fault("unclear_discount"))
        return ZERO


@dataclass(frozen=True)
class OrderAmounts:
    """The amounts that Shopify writes into the first row of an order. Each has a field `order_…`."""

    subtotal: Decimal | None
    discount: Decimal | None
    shipping: Decimal | None
    tax: Decimal | None
    total: Decimal | None
    refund: Decimal | None

    @classmethod
    def read(cls, row: Row) -> OrderAmounts | None:
        """Return the amounts of a row; None if it has none."""
        amounts = [_read(row, f"order_{field.name}") for field in fields(cls)]
        return None if amounts.count(None) == len(amounts) else cls(*(one and abs(one) for one in amounts))

    def spread(self, amounts: list[Decimal], taken: Decimal, target: Target, notes: list[Fault]) -> list[Decimal]:
        """Return the amounts of the rows after the order's discount, and without the tax that they include.

        `taken` is the sum of the rows' own discounts, which the order's discount includes.
        """
        charged, discount, shipping = sum(amounts, ZERO), self.discount or ZERO, self.shipping or ZERO
        if self.subtotal is not None and 0 < charged - self.subtotal <= discount:
            net = self.subtotal
        elif self.subtotal == charged and discount - taken <= shipping:
            net = charged  # any other discount was on the shipping
        else:
            net = max(ZERO, charged - max(ZERO, discount - taken))
            if self.subtotal not in (None, net, charged + taken):
                notes.append(Fault("other_subtotal"))
        if self.tax and self.total and self.total <= net + shipping and target.prices_include_tax is not None:
            net -= round_amount(min(self.tax, self.total) * net / (net + shipping), target.currency)
        return amounts if net == charged or min(amounts) < 0 else share(net, amounts, target.currency)

    def refund_of(self, net: Decimal, currency: str) -> Decimal:
        """Return which part of the refund falls on the goods, whose amount is `net`."""
        refund = self.refund or ZERO
        return min(net, round_amount(refund * net / self.total, currency) if self.total else refund)
