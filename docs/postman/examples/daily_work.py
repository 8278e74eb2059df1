"""The first folder, which also runs on a store that has sold. `guard.js` knows its products by their SKU."""

from docs.postman.example import Example

NAME = "Daily work"
DESCRIPTION = "The usual steps of a product, its stock, a customer, an order and a sale"

TWO_UNITS = [{"product_id": "{{product_id}}", "quantity": 2}]

EXAMPLES = (
    Example("list_products", query={"limit": "20"}),
    Example(
        "create_product", body={"sku": "MOUSE-{{$guid}}", "name": "Gamer mouse", "price": "30"}, saves="product_id"
    ),
    Example("get_product"),
    Example("change_product"),
    Example("count_stock", name="Count the stock (books a movement)", body={"quantity": 2}, status=201),
    Example("get_stock", checks=("answer.available === 2",)),
    Example(
        "create_user",
        body={"name": "Jane Doe", "email": "jane.{{$guid}}@example.ca", "phone": "+1 514 555-0199"},
        saves="user_id",
    ),
    Example(
        "place_order",
        name="Place an order (books a reservation)",
        body={"user_id": "{{user_id}}", "items": TWO_UNITS},
        saves="order_id",
    ),
    Example("get_order"),
    Example("cancel_order", name="Cancel the order (books the release)"),
    Example(
        "make_sale",
        name="Sell (books a sale and its payment)",
        body={"items": TWO_UNITS, "payments": [{"method": "CARD"}]},
    ),
    Example("delete_user"),
    Example("retire_product"),
)
