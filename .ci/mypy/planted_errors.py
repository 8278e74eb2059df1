"""Wrong uses of columns. Nothing runs this file: if mypy misses an error, it reports the line's ignore as unused."""

from store_manager.dao import products as product_rows
from store_manager.database.queries import prepare
from store_manager.models import GiftCard, Product
from store_manager.models.invoices import Invoice
from store_manager.models.orders import Order


def misuse(product: Product, card: GiftCard, order: Order, invoice: Invoice) -> object:
    """Make one error in each line."""
    product.price = 9.5  # type: ignore[assignment]
    return (
        product.prise,  # type: ignore[attr-defined]
        card.held * 1.5,  # type: ignore[operator]
        order.head.created_at + 1,  # type: ignore[operator]
        order.head.reached[0],  # type: ignore[index]
        invoice.lines[0].nett,  # type: ignore[union-attr]
        product_rows.find(product.price),  # type: ignore[arg-type]
        prepare(Product.objects.all()).all()[0].prise,  # type: ignore[attr-defined]
    )
