"""The lines of a batch that create or change products, with their stock."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import partial
from itertools import batched
from typing import TYPE_CHECKING, Any

from store_manager.errors import Conflict, SkuTaken, StoreError, field_error
from store_manager.models.batches import LineOutcome
from store_manager.models.claims import ResourceState
from store_manager.models.exposure import changeable_columns
from store_manager.models.locations import MAIN
from store_manager.models.products import DETAIL_DEFAULTS, FIXED, Product
from store_manager.services.batches import new_products, product_stocks, restored_products, steps, stock_lines, waves
from store_manager.services.batches.kinds import ProductName, find_named, find_products_again
from store_manager.services.batches.lines import VALUES
from store_manager.services.batches.product_stocks import STOCK_FIELDS, GivenStock
from store_manager.services.batches.product_value_lines import end_open_price, prepare_former_values, prepare_values
from store_manager.services.batches.resources import (
    ResourceKind,
    changed_since_error,
    check_former_values,
    has_values,
    send_prepared,
)
from store_manager.services.catalogue import former_skus, ordered_products, products, rules
from store_manager.services.shop import shop
from store_manager.services.stock import balances
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from uuid import UUID

    from store_manager.models.stocks import Stock, StockId
    from store_manager.services.batches.kinds import Batch
    from store_manager.services.batches.lines import Line
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

BASE_SKU = "pack_of_sku"
"""The field of a pack's line that names a base product which may not exist yet."""

SWITCHES_AT_ONCE = 100
"""How many switches of the tracking share one reading of the open orders. Meanwhile, no order can have the products."""


@dataclass(frozen=True)
class _GivenBase:
    """How the line of a pack names its base product: by SKU, by id, or by both. Other lines have neither."""

    sku: str | None
    product_id: UUID | None

    @classmethod
    def of(cls, values: Mapping[str, Any]) -> _GivenBase:
        return cls(sku=values.get(BASE_SKU), product_id=values.get("pack_of"))

    @property
    def is_pending(self) -> bool:
        """Whether the base is named only by a SKU, for which no product was found yet."""
        return bool(self.sku) and not self.product_id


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
        given = [count.line.location for count in product_stocks.list_given_counts(line)]
        return given or product_stocks.list_planned_locations(line)

    def find_rows(self, lines: list[Line]) -> list[Product | None]:
        """Also find the retired products that come back, unless a line expects to create a new one."""
        found = list(zip(lines, super().find_rows(lines), strict=True))
        unknown = [line for line, row in found if row is None and not (line.was_previewed and line.expected is None)]
        retired = restored_products.find(line.given for line in unknown)
        return [retired.get(line.given["sku"]) if row is None else row for line, row in found]

    def check(self, line: Line, row: Product | None) -> None:
        """Complete the values of a line, and raise if they don't fit together."""
        super().check(line, row)
        base = _GivenBase.of(line.given)
        if base.sku:
            pack_of = _find_own_base(base, row) or _find_base(base, is_needed=row is not None)
            line.given = {"tracked": False} | line.given | pack_of
        line.given = rules.complete(line.given, is_new=row is None)
        values = {name: value for name, value in line.given.items() if name not in self.foreign}
        if row is not None:
            del values["sku"]  # it only names the product, maybe in another spelling
        product = (row or Product()).replace(**values)
        rules.check(product.replace(pack_units=None) if _lacks_base(line) else product, row)
        if GivenStock.of(line.given).is_mentioned:
            balances.require_tracked(product)

    def _compare(self, line: Line, row: Product) -> None:
        super()._compare(line, row)
        if "open_price" not in line.given:
            end_open_price(line, row, line.given.get("price"))
        if row.state == ResourceState.RETIRED:
            restored_products.plan(line, row)
        else:
            line.product = row

    def plan(self, lines: list[Line]) -> None:
        """Compare each line with its product, and with the product's stock."""
        super().plan(lines)
        _refuse_former_skus([line for line in lines if line.before is None])
        switching = [line for line in lines if line.problem is None and _switches_tracking(line)]
        _refuse(switching, ordered_products.find_tracking_errors(_list_new_tracking(switching)))
        product_stocks.plan_counts(lines)

    def do_all(self, batch: Batch, lines: list[Line]) -> None:
        """Create the new products together, and then do the other lines. New packs wait for their bases."""
        existing = [line for line in lines if line.before is not None]
        creating = [line for line in lines if line.before is None]
        waiting_packs = [line for line in creating if _lacks_base(line)]
        new = [line for line in creating if not _lacks_base(line)]
        not_created = new_products.create_all(batch, new)
        steps.act_on_each(list(filter(_has_branches_to_count, new)), partial(_count_at_branches, batch))
        super().do_all(batch, not_created + [line for line in existing if not _switches_tracking(line)])
        self._do_switches(batch, list(filter(_switches_tracking, existing)))
        steps.act_on_each(waiting_packs, partial(self._create_pack, batch))
        for line in creating:
            if line.outcome == LineOutcome.REFUSED:  # its draft and the stock of that draft stay, but are no product
                line.product_id = None

    def _do_switches(self, batch: Batch, lines: list[Line]) -> None:
        """Do the lines that switch the tracking of their products, unless an order has come since the plan."""
        for some in batched(lines, SWITCHES_AT_ONCE, strict=False):
            try:
                with ordered_products.switching(_list_new_tracking(some)) as errors:
                    _refuse(some, errors)
                    super().do_all(batch, [line for line in some if line.planned_id not in errors])
            except StoreError as error:
                for line in some:
                    line.note_error(error)

    def prepare(self, batch: Batch, lines: list[Line]) -> None:
        """Prepare the new values, and then the counts, which need the new cost and minimum."""
        value_lines = []
        counts = []
        for line in lines:
            if line.product is not None and line.after:
                value_line = product_stocks.without_stock(line)
                value_lines.append(value_line)
                changed_product = line.product.replace(**value_line.after or {})
                counts += product_stocks.list_planned_counts(replace(line, product=changed_product))
        waves.prepare_each(value_lines, prepare_values)
        stock_lines.prepare_requests(batch, counts)

    def _create_pack(self, batch: Batch, line: Line) -> str:
        line.after = (line.after or {}) | _find_base(_GivenBase.of(line.given), is_needed=True)
        return self.do(batch, line)

    def do(self, batch: Batch, line: Line) -> str:
        """Create, restore or change the product, then count its stocks. Only the first count can refuse the line."""
        value_line = product_stocks.without_stock(line)
        if restored_products.is_planned(value_line):
            outcome = restored_products.do(value_line)
        else:
            outcome = super().do(batch, value_line)
        counts = product_stocks.list_planned_counts(line)
        if not counts:
            return outcome
        first_count, *further_counts = counts
        try:
            product_stocks.note_units(line, first_count.line.location, stock_lines.change_units(batch, first_count))
        except Conflict:  # the stock has changed since the plan, and a refused line must change nothing
            if outcome != LineOutcome.UNCHANGED:
                super().undo(batch, value_line)
            raise
        product_stocks.count_further(batch, line, further_counts)
        return LineOutcome.CHANGED if outcome == LineOutcome.UNCHANGED else outcome

    def create(self, line: Line, batch: Batch, key: IdempotencyKey) -> Product:
        """Create a product in the store's currency."""
        return products.create(line.after or {}, batch.currency, key)

    def prepare_undo(self, batch: Batch, lines: list[Line]) -> None:
        """Prepare the undo of each line that neither switched the tracking of its product nor restored it."""
        usual = [line for line in lines if not (_switches_tracking(line) or restored_products.is_planned(line))]
        find_products_again(usual)
        shop.read()  # another server may just have opened a location
        seen = stock_lines.find_stocks([located for line in usual for located in _list_stocks_to_undo(line)])
        waves.prepare_each(usual, partial(self._prepare_undo, batch, seen))

    def _prepare_undo(self, batch: Batch, seen: dict[StockId, Stock], line: Line) -> None:
        if line.product is None:
            return
        is_creation = line.before is None
        self._require_unchanged(line, line.product)
        stock_lines.prepare_undo(batch, _list_stocks_to_undo(line), seen, must_be_unused=is_creation)
        if is_creation:
            line.prepared[VALUES] = products.prepare_retiring_unused(line.product)
        else:
            prepare_former_values(product_stocks.without_stock(line))

    def undo(self, batch: Batch, line: Line) -> str:
        """Restore the former values and stock; retire a new product that nobody has changed, stocked or ordered."""
        if _switches_tracking(line) and self._has_new_tracking(line):
            with ordered_products.switching_one(line.planned_id, tracked=(line.before or {})["tracked"]):
                return self._undo(batch, line)
        return self._undo(batch, line)

    def _undo(self, batch: Batch, line: Line) -> str:
        if _changes_only_values(line):
            return super().undo(batch, line)
        product = self.find_created(line)
        if product is None:  # it was retired since, or never created
            return LineOutcome.UNCHANGED
        self._require_unchanged(line, product)
        if line.product is not None and line.product.version != product.version:
            line.prepared.clear()  # its movements assume the product as it was
        if line.before is None:
            return self._undo_creation(batch, line, product)
        return self._undo_change(batch, line)

    def preview_undo(self, batch: Batch, lines: list[Line]) -> None:
        """Check the values of each line, and then the stocks of those that are left."""
        super().preview_undo(batch, lines)
        possible = [line for line in lines if line.problem is None and line.product is not None]
        for is_creation in (True, False):
            alike = [line for line in possible if (line.before is None) == is_creation]
            stocks = [located for line in alike for located in _list_stocks_to_undo(line)]
            for located, expected in stock_lines.preview_undos(batch, stocks, must_be_unused=is_creation):
                line = batch.lines[located.number]
                if isinstance(expected, StoreError):
                    line.refuse_undo(expected)
                elif line.problem is None:
                    product_stocks.note_units(line, located.location, expected)
                    line.taken_back = LineOutcome.CHANGED

    def check_undo(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Tell whether the product still has the values of the line."""
        if line.product is None and not _changes_only_values(line):
            return LineOutcome.UNCHANGED
        if line.product is not None and line.before is None:
            self._require_unchanged(line, line.product)
            return LineOutcome.CHANGED
        outcome = check_former_values(self.resource, product_stocks.without_stock(line), line.product)
        if outcome == LineOutcome.CHANGED and _switches_tracking(line):
            for error in ordered_products.find_tracking_errors(
                {line.planned_id: (line.before or {})["tracked"]}
            ).values():
                raise error
        return outcome

    def _require_unchanged(self, line: Line, product: Product) -> None:
        """Raise `VersionStale` if others have changed a product that a line has created, or the values that it set."""
        value_line = product_stocks.without_stock(line)
        after = value_line.after or {}
        if value_line.before is None:
            unset = dict.fromkeys((*self.changeable, "requested_claims")) | DETAIL_DEFAULTS
            is_unchanged = product.updated_at == product.created_at or has_values(product, unset | after)
        else:
            is_unchanged = has_values(product, after) or has_values(product, value_line.before)
        if not is_unchanged:
            raise changed_since_error()

    def _has_new_tracking(self, line: Line) -> bool:
        """Tell whether the product has the tracking that a line gave it, so that an undo would switch it."""
        product = self.resource.rows.find(line.planned_id)
        return product is not None and product.tracked != (line.before or {})["tracked"]

    def _undo_change(self, batch: Batch, line: Line) -> str:
        """Undo the counts of a line, and then its values."""
        has_moved = stock_lines.undo_units(batch, _list_stocks_to_undo(line))
        outcome = super().undo(batch, product_stocks.without_stock(line))
        return LineOutcome.CHANGED if has_moved else outcome

    def _undo_creation(self, batch: Batch, line: Line, product: Product) -> str:
        """Take the units off a new product, and retire it. Raises if others have stocked or ordered it."""
        has_moved = stock_lines.undo_units(batch, _list_stocks_to_undo(line), must_be_unused=True)
        if send_prepared(self.resource, line):
            return LineOutcome.CHANGED
        # Once its units are gone, it is too late to refuse. A restoration brings back what a colleague has just edited.
        products.retire_unused(product.product_id, None if has_moved else product.version)
        return LineOutcome.CHANGED


def _changes_only_values(line: Line) -> bool:
    """Tell whether a recorded line has neither created nor restored its product, and has counted no stock."""
    does_more = product_stocks.list_planned_locations(line) or restored_products.is_planned(line)
    return line.before is not None and not does_more


def _list_stocks_to_undo(line: Line) -> list[Line]:
    """Return a copy of a line for each location that it has counted. That of a new product concerns all locations."""
    if line.before is None:
        return [replace(line, location=one.location) for one in shop.current().all_locations]
    return [replace(line, location=location) for location in product_stocks.list_planned_locations(line)]


def _refuse_former_skus(new_lines: list[Line]) -> None:
    """Refuse the lines of an outdated file, which would create a product a second time and take over its labels."""
    renamed = former_skus.find_each(line.given["sku"] for line in new_lines)
    for line in new_lines:
        if product := renamed.get(line.given["sku"]):
            message = f"{product.name} had this SKU before {product.sku}. Use that, or create the product by hand."
            line.note_error(SkuTaken(message, product_id=str(product.product_id)))


def _switches_tracking(line: Line) -> bool:
    return "tracked" in (line.before or {})


def _list_new_tracking(lines: Iterable[Line]) -> dict[UUID, bool]:
    return {line.planned_id: (line.after or {})["tracked"] for line in lines}


def _refuse(lines: Iterable[Line], errors: Mapping[UUID, StoreError]) -> None:
    """Refuse the lines of the products that have an error."""
    for line in lines:
        if error := errors.get(line.planned_id):
            line.note_error(error)
            line.outcome = LineOutcome.REFUSED


def _lacks_base(line: Line) -> bool:
    return _GivenBase.of(line.given).is_pending


def _find_own_base(base: _GivenBase, pack: Product | None) -> dict[str, UUID]:
    """Return the `pack_of` of a stored pack if the line names that base, which another line may be restoring."""
    if pack is None or not pack.pack_of or not base.is_pending:
        return {}
    stored_base = products.PRODUCTS.rows.find(pack.pack_of)
    if stored_base is None or normalize_code(stored_base.sku) != normalize_code(base.sku or ""):
        return {}
    return {"pack_of": stored_base.product_id}


def _find_base(base: _GivenBase, *, is_needed: bool) -> dict[str, UUID]:
    """Return the `pack_of` that a line names by its SKU; nothing if there is no such product yet."""
    [found] = find_named([ProductName(sku=base.sku)])
    if is_needed and not found:
        raise field_error(BASE_SKU, f"names no product that is on sale: {base.sku}")
    if base.product_id is not None and base.product_id not in [product.product_id for product in found]:
        raise field_error(BASE_SKU, "names another product than `pack_of`")
    return {"pack_of": found[0].product_id} if found else {}


def _has_branches_to_count(line: Line) -> bool:
    """Tell whether a line has created its product and counts it at a branch. The creation counts only at `main`."""
    planned = product_stocks.list_planned_locations(line)
    return line.outcome == LineOutcome.CREATED and any(location != MAIN for location in planned)


def _count_at_branches(batch: Batch, line: Line) -> str:
    counts = [count for count in product_stocks.list_planned_counts(line) if count.line.location != MAIN]
    product_stocks.count_further(batch, line, counts)
    return LineOutcome.CREATED
