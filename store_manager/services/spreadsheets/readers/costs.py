"""Reads what suppliers send: lists of costs, and deliveries."""

import re
from contextlib import suppress
from dataclasses import replace
from decimal import ROUND_DOWN, Decimal
from typing import TYPE_CHECKING

from store_manager.models.locations import MAIN
from store_manager.models.stocks import MovementReason
from store_manager.money import minor_unit, round_to_step
from store_manager.services.batches.purchase_lines import COST_STEP
from store_manager.services.catalogue import suppliers
from store_manager.services.spreadsheets.faults import Choice, Fault, Question, show_amount
from store_manager.services.spreadsheets.layout.kinds import COSTS, SUPPLIERS
from store_manager.services.spreadsheets.layout.questions import assign_columns, names_pieces
from store_manager.services.spreadsheets.measures import MEASURES
from store_manager.services.spreadsheets.readers import known_costs, packs, units
from store_manager.services.spreadsheets.readers.lines import GoodsReader
from store_manager.services.spreadsheets.readers.matching import COST_FIELDS, PRODUCT_FIELDS, variant_in
from store_manager.services.spreadsheets.readers.rows import Row, Skip, Source
from store_manager.services.spreadsheets.readers.sums import Sums
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from store_manager.models.products import Product

ALL_PERCENT = 100

_PER_IN_HEADER = re.compile(r"(?:\b(?:per|pour|par|pro|je)|/) ?(10{1,4})\W*(?:pcs|pieces|units)?\W*$", re.IGNORECASE)
"""Such as `Price per 100`."""


class SupplierReader(GoodsReader):
    """What the readers of a supplier's files share: they compare each row with its product."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        self._sums = None if self.layout.kind.name in (COSTS, SUPPLIERS) else Sums(source)

    def is_goods(self, row: Row) -> bool:
        """Tell whether a row is an item by its numbers, or because a person has chosen its product."""
        return bool(
            self.layout.invoice or self.hints.matches.get(row.number) or (self._sums and self._sums.is_goods(row))
        )

    def account_for(self, row: Row, skip: Skip | None) -> Skip | None:
        """Add a row to the sums of its document. An unknown item that a person leaves out is remembered."""
        is_item = not row.filled.keys().isdisjoint(("received", "cases", "quantity") if self._sums else COST_FIELDS)
        if is_item and self.hints.matches.get(row.number) == "":
            with suppress(Skip):
                self.find_product(row)
        return self._sums.add(row, skip) if self._sums else skip

    def require_product(self, row: Row) -> Product | None:
        """Return the product of a row, or report that the store has none."""
        if (product := self.find_product(row)) is None and not row.line.refused:
            field = next(field for field in PRODUCT_FIELDS if field in row.filled)
            row.report(
                field, Fault("no_such_product", text="-".join(filter(None, (row.shown(field), variant_in(row)))))
            )
        return product

    def count_received(self, row: Row) -> int | None:
        """Return the units of a row's product that have arrived; None if they are missing or wrong."""
        field = counted_field(row)
        self.put_units(row, "delta", row.get(field), are_cases=field == "cases")
        count: int | None = row.values.pop("delta", None)
        return count

    def value_row(self, row: Row, product: Product, count: int | None, pack_units: int = 1) -> str | None:
        """Return the cost of `price_per` units, of which a row has `count`. Its total, if it has one, gives that cost.

        Raises Question if the total contradicts the listed cost by more than the rounding of that cost.
        """
        cost = self.read_cost(row, product)
        total = row.get("row_total")
        if cost is None:
            if total is not None:
                self.check_currency(row, "row_total")
        elif pack_units > 1:
            cost = self.round_per_unit(Decimal(cost) / pack_units)
        if not count or row.line.refused:
            return cost
        priced_quantity = Decimal(count) / product.price_per  # 1.5 for 1,500 g with a cost per kilogram
        cost = self._fit_to_total(row, cost, total, priced_quantity)
        if cost is None:
            return None
        if Decimal(cost) < 0:
            row.report("row_total" if total else "cost", Fault("negative_cost"))
            return cost
        row.item.amount = self._amount_of(cost, priced_quantity)
        if Decimal(cost) == 0:
            row.notes.append(Fault("no_cost", sentence="free_goods"))
        return cost

    def _fit_to_total(self, row: Row, cost: str | None, total: str | None, quantity: Decimal) -> str | None:
        """Return the cost at which a quantity gives the row's total; the listed cost if the row has no total.

        A listed cost may be rounded, so the total may differ by half a cent for each unit, and by one more cent.

        | Quantity | Listed cost | Total  | Result                             |
        |----------|-------------|--------|------------------------------------|
        | 300      | 0.33        | 99.00  | 0.33                               |
        | 300      | 0.33        | 100.00 | 0.3333                             |
        | 300      | 0.33        | 101.00 | Question, since 2.00 is above 1.51 |
        | 300      | none        | 101.00 | 0.3367                             |
        """
        listed_amount = None if cost is None else self._amount_of(cost, quantity)
        if total is None or listed_amount == Decimal(total):
            return cost
        tolerance = minor_unit(self.target.currency) * (1 + abs(quantity) / 2)
        if listed_amount is not None and abs(listed_amount - Decimal(total)) > tolerance:
            raise self._total_question(row, listed_amount)
        return self.round_per_unit(Decimal(total) / quantity)

    def _amount_of(self, cost: str, quantity: Decimal) -> Decimal:
        return Decimal(self.round_money(Decimal(cost) * quantity))

    def check_cost(self, row: Row, product: Product, cost_text: str | None) -> None:
        """Leave a row open if its cost is unusual for the product, until a person accepts it.

        The first fitting row of this table counts.

        | Case                                                   | Result                                      |
        |--------------------------------------------------------|---------------------------------------------|
        | the row is refused already, or has no cost             | nothing                                     |
        | a remembered case size may not hold for this row       | open: does it count cases or single units?  |
        | the goods are free, or the cost is plausible           | nothing                                     |
        | all costs are accepted                                 | the note `cost_accepted`                    |
        | the user accepts the cost of this row                  | that note, and the cost is remembered       |
        | the cost that was accepted for its item covers it      | the note `near_accepted_cost`               |
        | otherwise                                              | open, with the case sizes that would fit    |

        If strawberries cost 1.20 and 2.60 was accepted, the costs 0.61 to 5.19 pass. Only an answer moves the accepted
        cost, so costs can't creep up unasked. It is a cost of the product's units, whatever a row counts, and it stays
        when the product's cost changes.
        """
        if row.line.refused or not cost_text:
            return
        cost = Decimal(cost_text)
        if self._may_count_singles(row, product, cost):
            units.ask_whether_cases(row, row.item.case_size or 1)
            return
        question = self._find_cost_question(cost, product) if cost > 0 else None
        if question is None:
            return
        accepted_cost = self.matcher.recall_cost(row)
        if self.hints.accept_all_costs:
            row.notes.append(Fault("cost_accepted"))
        elif row.number in self.hints.accepted_costs:
            row.notes.append(Fault("cost_accepted"))
            self.matcher.learn_cost(row, cost)
        elif accepted_cost and known_costs.is_covered(cost, accepted_cost, product, self.target):
            row.notes.append(Fault("near_accepted_cost"))
        else:
            row.report(_cost_field_of(row), self._explain(question, row, cost, accepted_cost))
            self._offer_case_sizes(row, product, cost)

    def _find_cost_question(self, cost: Decimal, product: Product) -> Fault | None:
        return known_costs.find_question(cost, product, self.target, self.source.sheet.language)

    def _explain(self, question: Fault, row: Row, cost: Decimal, accepted_cost: Decimal | None) -> Fault:
        """Return the question about a cost, with how that cost was computed, and with the one that was accepted."""
        if "cost" not in question.values:  # it names no amount
            return question
        explained = Fault(question.reason, sentence="cost_differs", **question.values)
        amount_in_file = Decimal(row.get(_cost_field_of(row)) or 0)
        if amount_in_file and amount_in_file != cost:
            explained.explanations.append(self._explain_conversion(row, amount_in_file))
        if accepted_cost:
            explained.explanations.append(Fault("last_accepted_cost", cost=self._show(accepted_cost)))
        explained.explanations.append(Fault("check_cases"))
        return explained

    def _explain_conversion(self, row: Row, amount_in_file: Decimal) -> Fault:
        """Say which amount of the file a unit cost comes from, and which case size has divided it."""
        amount = self._show(amount_in_file)
        is_remembered = self.matcher.has_remembered_size(row)
        is_of_pieces = not (row.item.product and row.item.product.unit)
        is_divided = is_of_pieces and any(note.reason == "cost_of_case" for note in row.notes)
        is_changed_otherwise = not row.filled.keys().isdisjoint(("discount_rate", "price_per"))
        if is_divided and not is_changed_otherwise:
            size = row.item.case_size or units.read_case_size(row.copy_aside())
            return Fault("divided_by_remembered" if is_remembered else "divided_by_case", amount=amount, size=size)
        if is_remembered:
            return Fault("computed_with_remembered", amount=amount, size=row.item.case_size)
        return Fault("computed_cost", amount=amount)

    def _show(self, amount: Decimal) -> str:
        return show_amount(amount, self.target.currency, self.source.sheet.language)

    def _offer_case_sizes(self, row: Row, product: Product, cost: Decimal) -> None:
        """Offer the case sizes that would make an unusual cost plausible. It tries 1 and the product's pack size.

        If a can is known to cost 0.50 and comes in packs of 24, a row with a cost of 12.00 is offered the size 24.
        Without a pack size, 24 is offered only because 12.00 is exactly 24 times 0.50.
        """
        if product.unit or units.name_counted(row) == units.CASE:
            return
        billed_cost = cost * (row.item.case_size or 1)
        if product.pack_size:
            sizes = sorted({1, product.pack_size})
        else:
            sizes = sorted({1, *known_costs.list_exact_multiples(billed_cost, product, self.target)})
        row.item.likely_case_sizes = tuple(
            size for size in sizes if self._find_cost_question(billed_cost / size, product) is None
        )

    def _may_count_singles(self, row: Row, product: Product, cost: Decimal) -> bool:
        """Tell whether a row may count single units, although it was read with a remembered case size.

        The cost of a single unit, divided by that size, is unusually low. That goes unnoticed if the goods are free,
        if all costs are accepted, or if the user sees no known cost. Then a billed cost that suits a unit is doubtful.
        """
        case_size = row.item.case_size or 1
        if case_size == 1 or product.unit:
            return False
        is_told_what_it_counts = units.name_counted(row) or row.number in self.hints.case_sizes
        if is_told_what_it_counts:
            return False
        if cost == 0:
            return True
        is_checked = known_costs.has_visible_cost(product, self.target) and not self.hints.accept_all_costs
        return not is_checked and self._find_cost_question(cost * case_size, product) is None

    def keep_total(self, row: Row, price_per: int, count: int) -> None:
        """Keep a row's total exact: the last unit takes the cents that a cost with four decimal places would lose.

        So 300 units for 100.00 become 299 units at 0.3333 and 1 unit at 0.34.
        """
        total = Decimal(row.get("row_total") or 0)
        loses_cents = "row_total" in row.filled and total != row.item.amount
        if not loses_cents or abs(count) <= price_per:
            return
        last_units = price_per if count > 0 else -price_per
        other_units = count - last_units
        cost = (total * price_per / count).quantize(COST_STEP, ROUND_DOWN)
        last_cost = abs(total - Decimal(self.round_money(cost * other_units / price_per)))
        row.parts = [
            {"delta": other_units, "unit_cost": f"{cost:f}"},
            {"delta": last_units, "unit_cost": f"{last_cost:f}"},
        ]
        row.item.amount = total

    def _total_question(self, row: Row, amount: Decimal) -> Question:
        total, costs = row.filled["row_total"], [*row.filled.get("cost", ()), *row.filled.get("case_cost", ())]
        describe = self.layout.header.describe
        choices = [
            Choice("amounts_are_right", None, columns, {"columns": describe(*right), "others": describe(*wrong)})
            for right, wrong, columns in (
                (total, costs, assign_columns(costs, "") | assign_columns(total, "row_total")),
                (costs, total, assign_columns(total, "")),
            )
        ]
        return Question("other_total", choices, row=str(row.number), amount=f"{amount:f}", text=row.raw("row_total"))

    def round_per_unit(self, amount: Decimal) -> str:
        """Round a computed unit cost. It keeps four decimal places only if it needs them."""
        exact = round_to_step(amount, COST_STEP)
        return self.round_money(exact) if exact == Decimal(self.round_money(exact)) else f"{exact:f}"

    def read_cost(self, row: Row, product: Product) -> str | None:
        """Return the cost of the product's `price_per` units, less its discount; None if it is missing or wrong."""
        cost = self._read_listed_cost(row, product)
        rate = row.get("discount_rate")
        if rate and not 0 < rate <= ALL_PERCENT:
            row.report("discount_rate", Fault("not_a_percent", text=row.raw("discount_rate")))
        elif rate and cost:
            row.notes.append(Fault("discounted"))
            return self.round_per_unit(Decimal(cost) * (ALL_PERCENT - rate) / ALL_PERCENT)
        return cost

    def _read_listed_cost(self, row: Row, product: Product) -> str | None:
        """Return the cost of the product's `price_per` units, before a discount; None if it is missing, 0 or wrong.

        | The row lists         | The product's cost is for | Result |
        |-----------------------|---------------------------|--------|
        | 3.10                  | a piece                   | 3.10   |
        | 45.00 per 100         | a piece                   | 0.45   |
        | 12.00 a case of 24    | a piece                   | 0.50   |
        | 20.00 a kg            | 100 g                     | 2.00   |
        """
        field = "cost" if "cost" in row.filled else "case_cost"
        cost = row.get(field)
        if cost is None or Decimal(cost) == 0:
            return None
        self.check_currency(row, field)
        listed_per = self._read_listed_per(row, field)
        if listed_per is not None and listed_per <= 0:
            row.report("price_per", Fault("not_positive", text=row.raw("price_per")))
            return None
        if listed_per and listed_per != 1:
            cost = _divide_listed_cost(row, product, cost, listed_per)
        if field == "case_cost" or self._is_cost_of_case(row, product):
            return self._convert_case_cost(row, product, field, cost)
        unit_cost = self._convert_unit_cost(row, product, cost)
        if unit_cost and listed_per:
            return self.round_per_unit(Decimal(unit_cost))
        return unit_cost

    def _read_listed_per(self, row: Row, field: str) -> Decimal | None:
        """Return the quantity that a listed cost is for, if the row or else the header of the cost says it."""
        in_row: Decimal | None = row.get("price_per")
        if in_row is not None:
            return in_row
        in_header = _PER_IN_HEADER.search(self.layout.header.names[row.filled[field][0]])
        return Decimal(in_header[1]) if in_header else None

    def _is_cost_of_case(self, row: Row, product: Product) -> bool:
        """Tell whether the field `cost` is for a whole case.

        It is in a row that counts cases, unless the cell names a measure or the column is known to be for pieces.
        A case size that a person or the store has given counts more than what is known of the column.
        """
        if product.unit and units.measure_of_amount(row, "cost"):  # such as `30.00 / kg`
            return False
        column = row.filled["cost"][0]
        header_names_pieces = "case_size" in row.filled and names_pieces(self.layout.header.names[column])
        is_column_of_pieces = column in self.layout.assigned or header_names_pieces
        if is_column_of_pieces and not row.item.case_size:
            return False
        return units.is_case(row)

    def _convert_case_cost(self, row: Row, product: Product, field: str, case_cost: str) -> str | None:
        """Return the cost of `price_per` units from that of a case. Reports a case whose size is unknown."""
        case_size = units.read_case_size(row)
        # A file's case size counts pieces, so it does not say how many grams a case has.
        lacks_size_in_measure = product.unit and not row.item.case_size
        if case_size is None or lacks_size_in_measure:
            row.report(field, Fault("no_case_size"))
            return None
        row.notes.append(Fault("cost_of_case"))
        return self.round_per_unit(Decimal(case_cost) * product.price_per / case_size)

    def _convert_unit_cost(self, row: Row, product: Product, cost: str) -> str | None:
        """Return the cost of `price_per` units from that of a piece or a measure. Reports a unit that does not fit."""
        measure = units.measure_of_amount(row, "cost") or units.unit_of(row)
        if units.lacks_measure(row, measure) and not units.is_case(row):
            row.report("cost", Fault("no_case_size", sentence="invoice_unit"))
            return None
        return self.fit_amount(row, "cost", cost, product, measure)


def _cost_field_of(row: Row) -> str:
    return next(field for field in COST_FIELDS if field in row.filled)


def _divide_listed_cost(row: Row, product: Product, cost: str, listed_per: Decimal) -> str:
    """Return, unrounded, the cost of one case or kilogram if the row counts those, or else of `price_per` units."""
    counts_cases_or_measures = units.is_case(row) or units.unit_of(row) in MEASURES
    wanted_quantity = 1 if counts_cases_or_measures else product.price_per
    divided = Decimal(cost) * wanted_quantity / listed_per
    return f"{divided.normalize():f}"


def counted_field(row: Row) -> str:
    """Return the field that says how much of a row has arrived."""
    return "cases" if "cases" in row.filled and "received" not in row.filled else "received"


class CostReader(SupplierReader):
    """A supplier's list. It changes the costs of the products that the shop sells, and nothing else."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        self._costs: dict[str, Decimal] = {}

    def round_per_unit(self, amount: Decimal) -> str:
        """Round a computed cost as money, because it becomes the product's cost."""
        return self.round_money(amount)

    def read(self, row: Row) -> None:
        """Read a product and its cost."""
        if row.filled.keys().isdisjoint(COST_FIELDS):
            raise Skip("no_value")
        product = self.find_product(row)
        cost = product and self.value_row(row, product, self.count_received(row) if "row_total" in row.filled else None)
        row.item.amount = None
        if product:
            self.check_cost(row, product, cost)
        if row.line.refused:
            return
        if product is None:
            raise Skip("not_sold")
        if cost is None or not Decimal(cost):
            raise Skip("no_value")
        first = self.first_row_of(row, "sku", product.sku)
        if self._costs.setdefault(normalize_code(product.sku), Decimal(cost)) == Decimal(cost) and first != row.number:
            raise Skip("copy", sentence="same_product", row=first)
        row.values |= {"sku": product.sku, "cost": cost}
        self.report_repeat(row, "sku")


class DeliveryReader(SupplierReader):
    """A delivery, in which a product may have several rows. Its costs value the units that arrive."""

    def read(self, row: Row) -> None:
        """Read a product and the units that arrived."""
        if row.filled.keys().isdisjoint(("received", "cases")) or row.get(counted_field(row)) == 0:
            raise Skip("no_value")
        if (named := self.require_product(row)) is None:
            return
        product, size = packs.unpack(row, named, self.target)
        self.name_product(row, product)
        row.item.quantity = self.count_received(row)
        if row.item.quantity is None:
            return
        count = row.item.quantity * size
        row.values |= {"delta": count, "reason": MovementReason.CORRECTION if count < 0 else MovementReason.RECEIVED}
        if count > 0:
            row.copy("expires_on")
            self._name_supplier(row, product)
        if (location := self.locations.locate(row)) != MAIN:
            row.put("location", location)
        if self.layout.fields.keys() & COST_FIELDS:
            self._read_unit_cost(row, product, count, size)

    def _name_supplier(self, row: Row, product: Product) -> None:
        """Give the line the file's supplier, if the store knows it. Otherwise it counts for that of its product.

        A line does not name its product's own supplier, so that an earlier import of the file has had the same lines.
        """
        supplier = self.target.find_supplier(self.supplier_of(row))
        if supplier and not suppliers.has_name(supplier, product.supplier or ""):
            row.put("supplier_id", str(supplier.supplier_id))

    def _read_unit_cost(self, row: Row, product: Product, count: int, size: int) -> None:
        if not self.target.shows_costs:
            row.notes.append(Fault("cost_needs_role"))
            aside = row.copy_aside()  # the cost is not booked, but it may show that the row counts cases
            aside.item = replace(row.item)
            with suppress(Question):
                cost = self.value_row(aside, product, count, size)
                self.check_cost(row, product, None if aside.line.refused else cost)
            return
        cost = self.value_row(row, product, count, size)
        self.check_cost(row, product, cost)
        if cost is None:
            row.notes.append(Fault("at_average_cost"))
        else:
            row.put("unit_cost", cost)
            self.keep_total(row, product.price_per, count)
            if count < 0:
                row.notes.append(Fault("goes_back"))
            elif Decimal(self.round_money(Decimal(cost))) not in (0, product.cost):
                row.notes.append(Fault("new_cost"))
