"""The reports. They show what the earlier folders have booked."""

from docs.postman.example import Example
from docs.postman.examples.set_up import TEA

REPORTS = (
    Example("report_sales_by_day"),
    Example("report_sales_by_hour"),
    Example("report_sales_by_clerk"),
    Example("report_best_sellers", query={"limit": "2"}),
    Example("report_highest_spenders", query={"limit": "2"}),
    Example("report_locations"),
    Example("report_takings"),
    Example("report_taxes"),
    Example("report_margins", query={"by": "category"}),
    Example("report_last_year"),
    Example("report_promotions"),
    Example("report_stock_value"),
    Example("report_inventory", query={"limit": "2"}),
    Example("report_unsold", query={"days": "90", "limit": "2"}),
    Example("report_write_offs", query={"product_id": TEA}),
    Example("report_roll_forward"),
    Example("report_roll_forward_stocks", query={"limit": "2"}),
    Example("report_roll_forward_movements", query={"product_id": TEA, "limit": "2"}),
    Example("report_journal", query={"per": "day"}),
    Example("export_journal", query={"layout": "hledger", "per": "day"}),
    Example("report_period", checks=("answer.revenues_agree",)),
    Example("list_changes", query={"limit": "2"}),
)
