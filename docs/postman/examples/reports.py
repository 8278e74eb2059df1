"""The reports. They show what the earlier folders have booked."""

from docs.postman.example import Example
from docs.postman.examples.set_up import TEA

LONG_AGO = "This month is older than the practice store, so closing it freezes nothing."
NOT_UPGRADED = "Only a store that was upgraded to version 2.0 has a change of method."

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
    Example("report_sell_through", query={"by": "category", "limit": "2"}),
    Example("report_unsold", query={"days": "90", "limit": "2"}),
    Example("report_write_offs", query={"product_id": TEA}),
    Example("report_roll_forward"),
    Example("report_roll_forward_stocks", query={"limit": "2"}),
    Example("report_roll_forward_movements", query={"product_id": TEA, "limit": "2"}),
    Example("report_journal", query={"per": "day"}),
    Example("export_journal", query={"layout": "hledger", "per": "day"}),
    Example("report_period", checks=("answer.revenues_agree",)),
    Example("close_month", body={"month": "2020-01"}, saves="closing_id", note=LONG_AGO),
    Example("list_month_closings"),
    Example("get_month_closing"),
    Example("reopen_month"),
    Example("get_method_change"),
    Example("report_method_change", query={"limit": "2"}),
    Example("export_method_change", query={"layout": "hledger"}, status=404, note=NOT_UPGRADED),
    Example("dismiss_method_change"),
    Example("list_changes", query={"limit": "2"}),
)
