"""The lines of a batch that create or change products, with their stock."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager.errors import Conflict, field_error
from store_manager.models.batches import LineOutcome
from store_manager.models.claims import ResourceState
from store_manager.models.exposure import changeable_columns
from store_manager.models.locations import MAIN
from store_manager.models.product_details import DEFAULTS
from store_manager.models.products import FIXED, Product
from store_manager.services.batches import new_products, restored_products, steps, stock_lines, waves
from store_manager.services.batches.product_value_lines import end_open_price, prepare_values
from store_manager.services.batches.resources import (
    ResourceKind,
    changed_since_error,
    has_values,
)
from store_manager.services.batches.stock_lines import OTHER_STOCKS
from store_manager.services.catalogue import products, rules
from store_manager.services.shop import shop
from store_manager.services.stock import balances
from store_manager.services.stock.balances import UnitsChange
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from store_manager.services.batches.kinds import Batch
    from store_manager.services.batches.lines import Line
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

STOCK_FIELDS = ("quantity", "initial_quantity", "counted_at", "allow_short", "location", OTHER_STOCKS)
"""The fields of a product's line that are about its stock."""

BASE_SKU = "pack_of_sku"
"""The field of a pack's line that names a base product which may not exist yet."""


class ProductKind(ResourceKind[Product]):
    """New products, and new values for those whose SKU exists. A line never changes a SKU.

    A line that is done by itself writes the product first and its stock second; an undo goes the other way. After a
    crash between the two, the line has no outcome, and the next call finds which step is left.
    """

    resource = products.PRODUCTS
    named_by = "sku"
    required = ("name", "price")
    changeable = (*changeable_columns(Product), *FIXED)
    foreign = (*STOCK_FIELDS, BASE_SKU)

    def locations_of(self, line: Line) -> list[str]:
        """Return where the line counts the stock."""
        return [one.location for one in _given_counts(line)] or _planned_locations(line)

    def find_rows(self, lines: list[Line]) -> list[Product | None]:
        """Also find the retired products that come back, unless a line expects to create a new one."""
        found = list(zip(lines, super().find_rows(lines), strict=True))
        unknown = [line for line, row in found if row is None and not (line.was_previewed and line.expected is None)]
        retired = restored_products.find(line.given for line in unknown)
        return [retired.get(line.given["sku"]) if row is None else row for line, row in found]

    def check(self, line: Line, row: Product | None) -> None:
        """Complete the values of a line, and raise if they don't fit together."""
        super().check(line, row)
        if line.given.get(BASE_SKU):
            base = _find_own_base(line, row) or _find_base(line, is_needed=row is not None)
            line.given = {"tracked": False} | line.given | base
        line.given = rules.complete(line.given, is_new=row is None)
        values = {name: value for name, value in line.given.items() if name not in self.foreign}
        if row is not None:
            del values["sku"]  # it only names the product, maybe in another spelling
        product = (row or Product()).replace(**values)
        rules.check(product.replace(pack_units=None) if _lacks_base(line) else product, row)
        if line.given.keys() & STOCK_FIELDS:
            balances.require_tracked(product)

    def _compare(self, line: Line, row: Product) -> None:
        super()._compare(line, row)
        end_open_price(line, row)
        if row.state == ResourceState.RETIRED:
            restored_products.plan(line, row)
        else:
            line.product = row

    def plan(self, lines: list[Line]) -> None:
        """Compare each line with its product, and with the product's stock."""
        super().plan(lines)
        counts = [one for line in lines if line.problem is None for one in _given_counts(line)]
        by_number = {line.number: line for line in lines}
        for location in {one.location for one in counts}:
            initial = [one for one in counts if one.location == location and "initial_quantity" in one.given]
            counted = balances.find_many((one.planned_id for one in initial if one.before is not None), location)
            for one in initial:
                if one.planned_id not in counted:
                    _note_units(by_number[one.number], location, UnitsChange(0, one.given["initial_quantity"]))
        for one, expected in stock_lines.preview_units([one for one in counts if "quantity" in one.given]):
            if one.before is None or expected.before != expected.after or expected.settled:
                _note_units(by_number[one.number], one.location, expected)
        for one in counts:
            by_number[one.number].problem = by_number[one.number].problem or one.problem

    def do_all(self, batch: Batch, lines: list[Line]) -> None:
        """Create the new products together, and then do the other lines. Packs wait for their bases."""
        packs = [line for line in lines if _lacks_base(line) and line.before is None]
        lines = [line for line in lines if line not in packs]
        new, known = [line for line in lines if line.before is None], [one for one in lines if one.before is not None]
        others = new_products.create_all(batch, new) + known
        away = [line for line in new if line.outcome == LineOutcome.CREATED and set(_planned_locations(line)) - {MAIN}]
        steps.act_on_each(away, partial(_count_away_from_main, batch))
        super().do_all(batch, others)
        steps.act_on_each(packs, partial(self._create_pack, batch))
        for line in new + packs:
            if line.outcome == LineOutcome.REFUSED:  # its draft and the stock of that draft stay, but are no product
                line.product_id = None

    def prepare(self, batch: Batch, lines: list[Line]) -> None:
        """Prepare the new values, and then the counts, which need the new cost and minimum."""
        values, counts = [], []
        for line in lines:
            if line.product is not None and line.after:
                values.append(own := _without_stock(line))
                counts += _planned_counts(replace(line, product=line.product.replace(**own.after or {})))
        waves.prepare_each(values, prepare_values)
        stock_lines.prepare_counts(batch, counts)

    def _create_pack(self, batch: Batch, line: Line) -> str:
        line.after = (line.after or {}) | _find_base(line, is_needed=True)
        return self.do(batch, line)

    def do(self, batch: Batch, line: Line) -> str:
        """Create, restore or change the product, then count its stocks."""
        own = _without_stock(line)
        outcome = restored_products.do(own) if restored_products.is_planned(own) else super().do(batch, own)
        if not (counts := _planned_counts(line)):
            return outcome
        try:
            _note_units(line, counts[0].location, stock_lines.change_units(batch, counts[0]))
        except Conflict:  # the stock has changed since the plan, and a refused line must change nothing
            if outcome != LineOutcome.UNCHANGED:
                super().undo(batch, own)
            raise
        _count_further(batch, line, counts[1:])
        return LineOutcome.CHANGED if outcome == LineOutcome.UNCHANGED else outcome

    def create(self, line: Line, batch: Batch, key: IdempotencyKey) -> Product:
        """Create a product in the store's currency."""
        return products.create(line.after or {}, batch.currency, key)

    def undo(self, batch: Batch, line: Line) -> str:
        """Restore the former values and stock; retire a new product that nobody has changed, stocked or ordered."""
        if line.before is not None and not (_planned_locations(line) or restored_products.is_planned(line)):
            return super().undo(batch, line)
        product, own = self.find_created(line), _without_stock(line)
        if product is None:  # it was retired since, or never created
            return LineOutcome.UNCHANGED
        if own.before is not None:
            if not (has_values(product, own.after or {}) or has_values(product, own.before)):
                raise changed_since_error()
            has_moved = stock_lines.undo_units(batch, [replace(line, location=one) for one in _planned_locations(line)])
            outcome = super().undo(batch, own)
            return LineOutcome.CHANGED if has_moved else outcome
        created = dict.fromkeys(self.changeable) | DEFAULTS | (own.after or {})
        if product.updated_at != product.created_at and not has_values(product, created):
            raise changed_since_error()
        everywhere = [replace(line, location=one.location) for one in shop.read().all_locations]
        has_moved = stock_lines.undo_units(batch, everywhere, must_be_unused=True)
        # Once its units are gone, it is too late to refuse. A restoration brings back what a colleague has just edited.
        products.retire(product.product_id, None if has_moved else product.version)
        return LineOutcome.CHANGED


def _lacks_base(line: Line) -> bool:
    return bool(line.given.get(BASE_SKU)) and not line.given.get("pack_of")


def _find_own_base(line: Line, pack: Product | None) -> dict[str, Any]:
    """Return the `pack_of` of a stored pack if the line names that base, which another line may be restoring."""
    base = products.PRODUCTS.rows.find(pack.pack_of) if pack and pack.pack_of and _lacks_base(line) else None
    is_named = base and normalize_code(base.sku) == normalize_code(line.given[BASE_SKU])
    return {"pack_of": base.product_id} if base and is_named else {}


def _find_base(line: Line, *, is_needed: bool) -> dict[str, Any]:
    """Return the `pack_of` that a line names by its SKU; nothing if there is no such product yet."""
    [found] = products.find_named([{"sku": line.given[BASE_SKU]}])
    if is_needed and not found:
        raise field_error(BASE_SKU, f"names no product that is on sale: {line.given[BASE_SKU]}")
    if line.given.get("pack_of") not in (None, *(one.product_id for one in found)):
        raise field_error(BASE_SKU, "names another product than `pack_of`")
    return {"pack_of": found[0].product_id} if found else {}


def _given_counts(line: Line) -> list[Line]:
    """Return a copy of a line for each location at which it gives the units."""
    name = next((name for name in ("quantity", "initial_quantity") if name in line.given), None)
    if name is None:
        return []
    units = {line.location: line.given[name], **(line.given.get(OTHER_STOCKS) or {})}
    return [replace(line, location=code, given={**line.given, name: count}) for code, count in units.items()]


def _planned_locations(line: Line) -> list[str]:
    after = line.after or {}
    return [*([line.location] if "quantity" in after else []), *after.get(OTHER_STOCKS, ())]


def _planned_counts(line: Line) -> list[Line]:
    planned = _planned_locations(line)
    return [one for one in _given_counts(line) if one.location in planned]


def _count_away_from_main(batch: Batch, line: Line) -> str:
    _count_further(batch, line, [one for one in _planned_counts(line) if one.location != MAIN])
    return LineOutcome.CREATED


def _count_further(batch: Batch, line: Line, counts: list[Line]) -> None:
    """Count the stocks of a line that can no longer be refused. It gets the problem of a count that fails."""
    for one in counts:
        try:
            _note_units(line, one.location, stock_lines.change_units(batch, one))
        except Conflict as error:
            on_hand = balances.get(line.planned_id, one.location).on_hand
            _note_units(line, one.location, UnitsChange(on_hand, on_hand))
            line.note_error(Conflict(f"The stock at {one.location} was not counted. {error.message}"))


def _note_units(line: Line, location: str, change: UnitsChange) -> None:
    def add(values: dict[str, Any], units: int) -> dict[str, Any]:
        if location == line.location:
            return values | {"quantity": units}
        return values | {OTHER_STOCKS: values.get(OTHER_STOCKS, {}) | {location: units}}

    line.after = add(line.after or {}, change.after)
    if line.before is not None:
        line.before = add(line.before, change.before)


def _without_stock(line: Line) -> Line:
    def of_product(values: dict[str, Any] | None) -> dict[str, Any] | None:
        return values and {name: value for name, value in values.items() if name not in STOCK_FIELDS}

    return replace(line, before=of_product(line.before), after=of_product(line.after))
