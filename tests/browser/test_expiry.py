"""A grocer's round: a delivery with dates, Home's list, a reduced label at an offline till, and a write-off."""

from datetime import timedelta

from selenium.webdriver import Keys

from tests.support.browser.till_driver import booked, open_counter, pay, scan, stock_of, total_is


def receive(page, days_left, today):
    page.open("/office#/delivery")
    for product, _ in days_left:
        page.field("Scan a barcode").send_keys(product["barcode"] + Keys.ENTER)
        page.fill(f"Quantity of {product['name']}", "5")
    page.field("Enter expiry dates").click()
    for product, days in days_left:
        page.fill(f"Expiry date of {product['name']}", str(today + timedelta(days=days)))
    page.check("delivery-dates")
    page.resize(390)
    page.check("delivery-dates-phone")
    page.resize(1280)
    page.click("Save the delivery")
    page.see("3 products were received.")


def test_a_grocer_receives_reduces_sells_and_writes_off(page, site, today):
    milk, cream, ham = (site.product(0, price="4.00") for _ in range(3))
    receive(page, [(milk, 1), (cream, -1), (ham, 3)], today)
    page.click("Home")
    page.click("3 products expire soon")
    page.see("1 has expired", "About 5 left")
    page.check("home-expiring")
    page.click("Write off", row=cream["name"])
    page.fill("Quantity", "4")
    page.click("Write off")
    page.see("2 products expire soon")
    assert stock_of(site, cream) == (1, 0)
    page.click("Reduce", row=milk["name"])
    page.click("2.00")
    page.fill("Quantity", "2")
    page.check("reduce")
    page.click("Make labels")
    page.see("2 labels")
    page.screenshot("reduced-labels")
    [label] = site.get("/reduced-labels")["labels"]

    page.open("/office#/stock/expiring")
    page.see("2 reduced to $2.00", label["code"])
    page.check("expiring")
    page.resize(390)
    page.check("expiring-phone")
    page.click("None left", row=ham["name"])
    page.click("None left")
    page.see_no(ham["name"])
    assert stock_of(site, ham) == (5, 0)

    open_counter(page)
    scan(page, label["code"], milk["barcode"])
    total_is(page, "$6.00")
    site.line.is_cut = True
    scan(page, label["code"], label["code"])
    total_is(page, "$10.00")
    page.screenshot("till-reduced")
    pay(page)
    page.see("Sale complete, saved offline")
    site.line.mend()
    sale = booked(site, milk)
    assert (sale["total"], [flag["kind"] for flag in sale["flags"]]) == ("10.00", ["LABEL_OVERUSED"])
    page.open(f"/office#/sales/{sale['order_id']}")
    page.see("is for 2, and has now sold 3.")


def test_a_label_that_is_withdrawn_after_its_scan_stops_the_sale_before_the_payment(page, site):
    milk = site.product(5, price="4.00")
    label = site.post("/reduced-labels", {"product_id": milk["product_id"], "price": "2.00", "quantity": 2})
    open_counter(page)
    scan(page, label["code"])
    total_is(page, "$2.00")
    site.delete(f"/reduced-labels/{label['code']}")
    page.click("Pay")
    page.see(f"The reduced label of {milk['name']} has ended.")


def test_the_delivery_of_a_purchase_order_takes_a_date(page, site, today):
    milk, day = site.product(0), str(today + timedelta(days=60))
    supplier_id = site.post("/suppliers", {"name": f"Dairy {milk['sku']}"})["supplier_id"]
    items = [{"product_id": milk["product_id"], "quantity": 6, "unit_cost": "1.00"}]
    order_id = site.post("/purchase-orders", {"supplier_id": supplier_id, "items": items})["purchase_order_id"]
    site.post(f"/purchase-orders/{order_id}/dispatch")
    page.open(f"/office#/purchases/{order_id}/receive", width=390)
    page.fill(f"Quantity of {milk['name']}", "6")
    page.field("Enter expiry dates").click()
    page.fill(f"Expiry date of {milk['name']}", day)
    page.check("order-dates-phone")
    page.click("Save the delivery")
    page.see("The goods are in stock.")
    assert site.get(f"/stocks/{milk['product_id']}/movements")["movements"][0]["expires_on"] == day
