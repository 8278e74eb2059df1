"""Reads what suppliers send: lists of costs, and deliveries."""

import re
from contextlib import suppress
from dataclasses import replace
from decimal import ROUND_DOWN, Decimal
from functools import partial

from store_manager.models.locations import MAIN
from store_manager.models.products import Product
from store_manager.models.stocks import MovementReason
from store_manager.money import minor_unit, round_to_step
from store_manager.services.batches.purchase_lines import COST_STEP
from store_manager.services.spreadsheets.faults import Choice, Fault, Question
from store_manager.services.spreadsheets.layout.kinds import COSTS, SUPPLIERS
from store_manager.services.spreadsheets.layout.questions import assign_columns, names_pieces
from store_manager.services.spreadsheets.measures import MEASURES
from store_manager.services.spreadsheets.readers import known_costs, packs, units
from store_manager.services.spreadsheets.readers.lines import GoodsReader
from store_manager.services.spreadsheets.readers.matching import COST_FIELDS, PRODUCT_FIELDS, variant_in
from store_manager.services.spreadsheets.readers.rows import Row, Skip, Source
from store_manager.services.spreadsheets.readers.sums import Sums
from store_manager.services.system.upgrades import TO_1_1, TO_1_3
from store_manager.services.text.normalization import normalize_code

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
        listed, text = self.read_cost(row, product), row.get("row_total")
        if text is not None and listed is None:
            self.check_currency(row, "row_total")
        cost = (
            None if listed is None else self.round_per_unit(Decimal(listed) / pack_units) if pack_units > 1 else listed
        )
        if not count or row.line.refused:
            return cost
        priced = Decimal(count) / product.price_per
        amount = None if cost is None else Decimal(self.round_money(Decimal(cost) * priced))
        if text is not None and amount != (total := Decimal(text)):
            if amount is not None and abs(amount - total) > minor_unit(self.target.currency) * (1 + abs(priced) / 2):
                raise self._total_question(row, amount)
            cost = self.round_per_unit(total / priced)
        if cost is not None and Decimal(cost) < 0:
            row.report("row_total" if text else "cost", Fault("negative_cost"))
        elif cost is not None:
            row.item.amount = Decimal(self.round_money(Decimal(cost) * priced))
            row.notes += [] if Decimal(cost) else [Fault("no_cost", sentence="free_goods")]
        return cost

    def check_cost(self, row: Row, product: Product, text: str | None) -> None:
        """Leave a row open if its cost is unusual for the product, until a person accepts it. Free goods pass."""
        if text and not row.line.refused and self._may_count_singles(row, product, Decimal(text)):
            units.ask_whether_cases(row, row.item.case_size or 1)
        if row.line.refused or (cost := Decimal(text or 0)) <= 0:
            return
        ask = partial(
            known_costs.find_question, product=product, target=self.target, language=self.source.sheet.language
        )
        if (question := ask(cost)) is None:
            return
        accepted = self.matcher.recall_cost(row)
        if self.hints.accept_all_costs or (accepted and Decimal(self.round_per_unit(accepted)) == cost):
            row.notes.append(Fault("cost_accepted"))
        elif row.number in self.hints.accepted_costs:
            row.notes.append(Fault("cost_accepted"))
            self.matcher.learn_cost(row, cost)
        else:
            row.report(next(field for field in COST_FIELDS if field in row.filled), question)
            if not product.unit and units.name_counted(row) != units.CASE:
                billed, sizes = cost * (row.item.case_size or 1), {1, product.pack_size or 1}
                row.item.likely_case_sizes = tuple(size for size in sorted(sizes) if not ask(billed / size))

    def _may_count_singles(self, row: Row, product: Product, cost: Decimal) -> bool:
        """Tell whether a remembered case size gives a low cost that no known cost is compared with."""
        size = row.item.case_size or 1
        if size == 1 or product.unit or units.name_counted(row) or row.number in self.hints.case_sizes:
            return False
        return not cost or (not self.target.shows_costs and cost * size <= product.price)

    def keep_total(self, row: Row, price_per: int, count: int) -> None:
        """Keep a row's total exact: the last unit takes the cents that a cost with four decimal places would lose."""
        total, last = Decimal(row.get("row_total") or 0), price_per if count > 0 else -price_per
        if "row_total" in row.filled and total != row.item.amount and abs(count) > price_per:
            cost = (total * price_per / count).quantize(COST_STEP, ROUND_DOWN)
            rest = abs(total - Decimal(self.round_money(cost * (count - last) / price_per)))
            row.parts = [{"delta": count - last, "unit_cost": f"{cost:f}"}, {"delta": last, "unit_cost": f"{rest:f}"}]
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
        cost, rate = self._read_listed_cost(row, product), row.get("discount_rate")
        if rate and not 0 < rate <= ALL_PERCENT:
            row.report("discount_rate", Fault("not_a_percent", text=row.raw("discount_rate")))
        elif rate and cost:
            row.notes.append(Fault("discounted"))
            return self.round_per_unit(Decimal(cost) * (ALL_PERCENT - rate) / ALL_PERCENT)
        return cost

    def _read_listed_cost(self, row: Row, product: Product) -> str | None:
        field = "cost" if "cost" in row.filled else "case_cost"
        if (cost := row.get(field)) is None or not Decimal(cost):
            return None
        self.check_currency(row, field)
        if (per := row.get("price_per")) is not None and per <= 0:
            row.report("price_per", Fault("not_positive", text=row.raw("price_per")))
            return None
        column = row.filled[field][0]
        if per is None and (stated := _PER_IN_HEADER.search(self.layout.header.names[column])):
            per = Decimal(stated[1])
        if per and per != 1:
            counts_units = not (units.is_case(row) or units.unit_of(row) in MEASURES)
            cost = f"{(Decimal(cost) * (product.price_per if counts_units else 1) / per).normalize():f}"
        is_of_piece = column in self.layout.assigned or (
            "case_size" in row.filled and names_pieces(self.layout.header.names[column])
        )
        names_measure = product.unit and units.measure_of_amount(row, field)
        if field == "cost" and (names_measure or (is_of_piece and not row.item.case_size) or not units.is_case(row)):
            measure = units.measure_of_amount(row, field) or units.unit_of(row)
            if units.lacks_measure(row, measure) and not units.is_case(row):
                row.report(field, Fault("no_case_size", sentence="invoice_unit"))
                return None
            fitted = self.fit_amount(row, field, cost, product, measure)
            return self.round_per_unit(Decimal(fitted)) if fitted and per else fitted
        if (size := units.read_case_size(row)) is None or (product.unit and not row.item.case_size):
            row.report(field, Fault("no_case_size"))
            return None
        row.notes.append(Fault("cost_of_case"))
        return self.round_per_unit(Decimal(cost) * product.price_per / size)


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
        if (location := self.locations.locate(row)) != MAIN:
            row.put("location", location)
        if self.layout.fields.keys() & COST_FIELDS:
            self._read_unit_cost(row, product, count, size)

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
        elif not self.target.has_finished(TO_1_3 if count < 0 else TO_1_1):
            row.notes.append(Fault("cost_waits"))
        else:
            row.put("unit_cost", cost)
            self.keep_total(row, product.price_per, count)
            if count < 0:
                row.notes.append(Fault("goes_back"))
            elif Decimal(self.round_money(Decimal(cost))) not in (0, product.cost):
                row.notes.append(Fault("new_cost"))
