"""The folder `stocktakes`."""

from docs.postman.example import Example
from docs.postman.examples.set_up import teas

STOCKTAKES = (
    Example("start_stocktake", body={"name": "Year end"}, saves="stocktake_id"),
    Example("add_shelf", body={"name": "Window", "items": teas(12)}, saves="shelf_id"),
    Example("correct_shelf", body={"name": "Window", "items": teas(120)}),
    Example("get_shelf"),
    Example("list_shelves"),
    Example("list_uncounted_stocks", query={"limit": "2"}),
    Example("list_stocktake_differences"),
    Example("book_stocktake", body={"zero_uncounted": False}),
    Example("get_stocktake", checks=("answer.status === 'BOOKED'",)),
    Example("start_stocktake", name="Start one by mistake", body={"name": "Mistake"}, saves="stocktake_id"),
    Example("discard_stocktake"),
    Example("list_stocktakes", query={"limit": "2"}),
)
