"""The lines of a batch that bring in sales from another program, one sale a line."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.errors import Conflict, RequestInvalid
from store_manager.models.batches import LineOutcome
from store_manager.services.batches.kinds import Batch, Kind, refuse_repeated
from store_manager.services.orders import imported_sales
from store_manager.services.orders.imported_sales import PastItem, PastSale

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.services.batches.lines import Line


def read_sale(values: Mapping[str, Any]) -> PastSale:
    """Read the checked values of a line."""
    items = tuple(
        PastItem(item["sku"], item["quantity"], item["price"], name=item.get("name"), total=item.get("total"))
        for item in values["items"]
    )
    return PastSale(values["number"], values["sold_at"], items, location=values.get("location"))


class HistoryKind(Kind):
    """Past sales. A line whose sale is already stored has an empty `before`."""

    def locations_of(self, line: Line) -> list[str]:
        """Return where the sale counts."""
        return [line.location]

    def plan(self, lines: list[Line]) -> None:
        """Compare each sale with the one that is stored under its number."""
        sales = [read_sale(line.given) for line in lines]
        found = imported_sales.find_products(sales)
        for line, sale, (order_id, stored) in zip(lines, sales, imported_sales.find_each(sales), strict=True):
            line.item_products = [found[item.sku] for item in sale.items]
            line.before = {} if stored else None
            line.after = {"order_id": str(order_id), "number": sale.number}
            if stored and not sale.is_stored_as(stored):
                line.note_error(Conflict(f"Sale {sale.number} was imported before, with another time or other items."))
            try:
                imported_sales.check(sale, found)
            except RequestInvalid as error:
                line.note_error(error)
        refuse_repeated(lines, lambda line: [line.planned_id])

    def preview(self, lines: list[Line]) -> None:
        """Tell which sales are new."""
        for line in lines:
            line.outcome = LineOutcome.CREATED if line.before is None else LineOutcome.UNCHANGED

    def do(self, batch: Batch, line: Line) -> str:
        """Store a new sale."""
        if line.before is not None:
            return LineOutcome.UNCHANGED
        sale = read_sale(line.given)
        found = {item.sku: product for item, product in zip(sale.items, line.item_products, strict=False)}
        is_new = imported_sales.add(line.planned_id, sale, batch.currency, found)
        return LineOutcome.CREATED if is_new or line.was_tried else LineOutcome.UNCHANGED

    def undo(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """Remove the sale, if this line has stored it."""
        return (
            LineOutcome.CHANGED
            if line.before is None and imported_sales.remove(line.planned_id)
            else LineOutcome.UNCHANGED
        )
