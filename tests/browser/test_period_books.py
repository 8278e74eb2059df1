"""The accountant's page and late bookings in the back office."""

from datetime import timedelta

import pytest

from tests.support.browser.order_pages import save_file


@pytest.mark.usefixtures("after_set_up")
def test_late_entries_are_on_the_accountants_page_and_a_sale_has_an_export(page, site, seller, tmp_path, today, travel):
    with travel.by(days=-3):
        product = site.product(10, cost="4.00", price="10.00")
    seller.sell(product, 2, sold_at=f"{today - timedelta(days=1)}T09:00:00Z")
    line = {"product_id": product["product_id"], "quantity": 7, "counted_at": f"{today - timedelta(days=2)}T12:00:00Z"}
    site.post("/batches/counts", {"lines": [line]})
    page.open("/office#/reports/period")
    page.see("Gross profit $12.00 $0.00 Losses -$12.00 $0.00")
    page.fill("Comparison", "No comparison")
    page.see("Gross profit $12.00 Losses")
    shown = " ".join(page.driver.find_element("css selector", "main").text.split())
    assert "Gross profit $12.00 Losses -$12.00 Result before other expenses $0.00" in shown
    assert "Stock brought in (first counts and their corrections) $40.00" in shown
    page.check("period")
    assert "stock,closing_stock,20.00" in save_file(page, tmp_path, "Save as CSV", "*.csv").read_text()
    page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
    page.check("period-printed")
    assert not page.driver.find_element("css selector", ".report-bar .list-chips").is_displayed()
    page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": ""})
    page.open("/office?lang=fr#/reports/period", width=390)
    page.see("Marge brute")
    page.see("Stock repris")
    page.check("period-phone")

    page.open("/office?lang=en#/reports/roll-forward")
    page.click("Losses")
    page.click(product["name"])
    page.see("booked late")
    page.check("roll-forward-late")
    page.open("/office?lang=en#/reports/margins")
    page.fill("Grouping", "By supplier")
    page.see("No purchase order tells the supplier of $20.00")
    page.check("margins-assumed")

    page.open("/office?lang=en#/reports/journal")
    page.fill("Content", "Money and stock")
    page.fill("Grouping", "By document")
    page.see("booked late", "Stock losses")
    page.check("journal-late")
    page.click("Save for an accounting program")
    assert "Only late transactions" not in page.dialog()
    page.click("Cancel")
    page.fill("Content", "Money")
    page.see_no("Stock losses")
    page.click("Save for an accounting program")
    page.fill("Program", "hledger")
    page.fill("Only late transactions since", f"{today - timedelta(days=1)}T12:00")
    page.check("journal-late-export")
    text = save_file(page, tmp_path, "Save the file", "late-*.journal").read_text()
    assert "revenues:sales  -20.00 CAD" in text


def test_the_warning_about_goods_sold_ahead_leads_to_the_field_of_their_number(page, site):
    items = [{"product_id": site.product(1, cost="4.00")["product_id"], "quantity": 3}]
    site.post("/sales", {"items": items, "payments": [{"method": "CARD"}], "allow_short": True})
    page.open("/office#/reports/period")
    page.see("The account for goods sold ahead has no number.")
    page.click("Account numbers")
    page.fill("Goods sold ahead", "2190")
    page.click("Save")
    page.see_no("has no number")
    assert {"account": "sold_ahead", "number": "2190"} in site.get("/shop")["accounts"]
