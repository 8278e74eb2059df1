"""Suppliers, purchase orders and transfers."""

from docs.postman.example import Example
from docs.postman.examples.set_up import BRANCH, TEA, teas

SUPPLIER = "{{supplier_name}}"

PURCHASES = (
    Example(
        "create_supplier",
        body={"name": "Leaf & Co", "contact": "Mei Lin", "email": "orders@example.com", "lead_days": 7},
        saves="supplier_id",
    ),
    Example("change_supplier", body={"name": "Leaf Imports", "lead_days": 3}, saves={"supplier_name": "answer.name"}),
    Example("get_supplier"),
    Example("list_suppliers", query={"limit": "2"}),
    Example("list_supplier_names"),
    Example("set_supplier_match", body={"supplier": SUPPLIER, "code": "LF-1007", "product_id": TEA, "case_size": 6}),
    Example("list_supplier_matches", query={"supplier": SUPPLIER}),
    Example("forget_supplier_match", query={"supplier": SUPPLIER, "code": "LF-1007"}),
    Example(
        "change_product",
        TEA,
        name="Give the tea its supplier and a reorder point",
        body={"supplier": SUPPLIER, "pack_size": 6, "reorder_points": {"main": 120}, "reorder_targets": {"main": 150}},
    ),
    Example("list_reorder_suggestions", query={"supplier_id": "{{supplier_id}}"}),
    Example("draft_reorder", body={"supplier_id": "{{supplier_id}}"}),
    Example(
        "create_purchase_order",
        body={
            "supplier_id": "{{supplier_id}}",
            "items": [{"product_id": TEA, "packs": 4, "pack_size": 6, "unit_cost": "4.10"}],
        },
        saves="purchase_order_id",
    ),
    Example("change_purchase_order", body={"note": "Back door"}),
    Example("dispatch_purchase_order"),
    Example("print_purchase_order"),
    Example("receive_purchase_order", body={"items": teas(18)}),
    Example("correct_arrival", body={"items": teas(6), "note": "One case was counted twice"}),
    Example("add_freight", body={"freight": "12.00"}),
    Example("correct_costs", body={"items": [{"product_id": TEA, "unit_cost": "4.05"}]}),
    Example("return_to_supplier", body={"items": teas(2), "note": "Torn bags"}),
    Example("close_purchase_order", body={"note": "The rest is sold out"}),
    Example("get_purchase_order", checks=("answer.status === 'CLOSED'",)),
    Example("list_purchase_orders", query={"limit": "2"}),
    Example(
        "create_supplier_return",
        body={"supplier_id": "{{supplier_id}}", "items": teas(1), "note": "Past its date"},
        saves="supplier_return_id",
    ),
    Example("get_supplier_return"),
    Example("recall_supplier_return"),
    Example("list_deliveries", saves={"delivery_id": "answer.deliveries.at(-1).delivery_id"}),
    Example("list_delivered_items", query={"delivery_id": "{{delivery_id}}"}),
    Example(
        "create_bill",
        body={"number": "F-1041", "total": "55.88", "tax": "7.28", "deliveries": ["{{delivery_id}}"]},
        saves="bill_id",
    ),
    Example("change_bill", body={"note": "Checked by Marie"}),
    Example("list_open_bills", query={"limit": "2"}),
    Example("get_supplier_balance"),
    Example("pay_bill", body={}, checks=("answer.status === 'PAID'",)),
    Example("get_bill"),
    Example("list_bills", query={"limit": "2"}),
    Example("unpay_bill"),
    Example("void_bill"),
    Example(
        "create_supplier",
        name="Create a second supplier",
        body={"name": "Old Mill"},
        saves={"former_supplier_id": "answer.supplier_id"},
    ),
    Example("retire_supplier", "{{former_supplier_id}}"),
)

TRANSFERS = (
    Example("create_transfer", body={"from": "main", "to": BRANCH, "items": teas(4)}, saves="transfer_id"),
    Example("change_transfer", body={"items": teas(6)}),
    Example("dispatch_transfer"),
    Example("receive_transfer", body={"items": teas(5)}),
    Example("close_transfer", body={"note": "One bag was lost on the way"}),
    Example("get_transfer", checks=("answer.status === 'CLOSED'",)),
    Example("list_transfers", query={"limit": "2"}),
)
