"""The pages sell, order and write off more than is available, and the stock never offers what is not on the shelf."""

from selenium.webdriver import Keys

from tests.support.browser.till_driver import booked, choose_more, items, open_counter, open_line, pay, scan, total_is

SOLD = "Sale complete"


def figures(site, product):
    """Return the units on hand, available and short."""
    stock = site.get(f"/stocks/{product['product_id']}")
    return stock["quantity"], stock["available"], stock["short"]


def sell_anyway(page):
    page.click("Pay")
    page.click("Sell anyway")
    page.see("To pay")


def test_an_abandoned_basket_and_a_corrected_typo_leave_nothing_in_the_stock(page, site):
    tea = site.product(8, price="1.00")
    page.sign_in("clerk")
    open_counter(page)
    scan(page, f"30*{tea['barcode']}")
    sell_anyway(page)
    page.click("Back")
    page.click("Empty the basket")
    page.see("Remove everything")
    page.click("Empty the basket")
    total_is(page, "$0.00")
    assert figures(site, tea) == (8, 8, 0)

    for is_offline, left in ((False, 5), (True, 2)):
        scan(page, f"30*{tea['barcode']}")
        sell_anyway(page)
        site.line.is_cut = is_offline
        page.click("Back")
        open_line(page, tea)
        page.fill("Quantity", "3" + Keys.ENTER)
        total_is(page, "$3.00")
        pay(page)
        page.see("Sale complete, saved offline" if is_offline else SOLD)
        page.reconnect()
        page.see(SOLD)
        assert figures(site, tea) == (left, left, 0)


def test_a_short_sale_whose_response_is_lost_counts_once_and_home_asks_for_a_count(page, site):
    tea = site.product(1, cost="1.00")
    open_counter(page)
    scan(page, f"3*{tea['barcode']}")
    sell_anyway(page)
    site.line.is_cut_by = "/sales"
    page.click("Card")
    page.see("1 sale waits")
    page.reconnect()
    page.see(SOLD)
    assert figures(site, tea) == (0, 0, 2)

    page.open("/office#/purchases/suggestions")
    assert "From sales: reorder point 2, target 5 0 2 short 3 7" in page.row(tea["name"])
    page.see("Point: the sales of 14 days, for delivery and reserve. Target: 30 days more.")
    page.open("/office")
    page.click("1 shortage")
    page.see(f"{tea['name']} Oversold: count it 2 short")
    page.check("home-short")
    page.open("/office#/delivery")
    page.fill("Scan a barcode", tea["barcode"] + Keys.ENTER)
    page.click("Save the delivery")
    page.see("Product Before Difference Already sold Now", f"{tea['sku']} 0 +1 1 0")
    page.open(f"/office#/stock/{tea['product_id']}")
    page.see("1 short", "Sold beyond the stock: 1.")
    page.click("Recount")
    page.fill("Quantity counted", "4" + Keys.ENTER)
    page.see("4 available")
    page.see_no("1 short")


def test_a_reserved_unit_breaks_and_its_order_waits_until_it_is_handed_over_anyway(page, site):
    vase = site.product(1)
    order = site.post("/orders", {"items": items(vase)})
    site.post(f"/orders/{order['order_id']}/payment", {"method": "CARD"})
    page.sign_in("clerk")
    page.open(f"/counter#/stock/{vase['product_id']}")
    page.click("Write off")
    page.fill("How many are gone?", "1" + Keys.ENTER)
    page.see("This takes reserved goods")
    page.click("Cancel")
    assert figures(site, vase) == (1, 0, 0)
    page.fill("How many are gone?", "1" + Keys.ENTER)
    page.click("Save anyway")
    page.see("1 short", "Customer orders wait for 1.")
    page.check("till-short")

    page.click("Orders")
    assert "Waiting for goods" in page.row(order["number"])
    page.click(order["number"])
    page.see(f"Waiting for: 1 \u00d7 {vase['name']}")
    page.click("Hand over")
    page.click("Confirm the hand-over")
    page.click("Hand over anyway")
    page.see("Everything is handed over.")
    assert figures(site, vase) == (0, 0, 1)


def test_a_count_and_a_stocktake_go_below_the_reservations_after_a_question(page, site):
    tea = site.product(5)
    older, newer = (site.post("/orders", {"items": items(tea, units)}) for units in (1, 2))
    page.open(f"/office#/stock/{tea['product_id']}")
    page.click("Recount")
    page.fill("Quantity counted", "2" + Keys.ENTER)
    page.click("Save anyway")
    page.see("0 available", "1 short")

    stocktake_id = site.post("/stocktakes", {"name": "Tea"})["stocktake_id"]
    site.post(f"/stocktakes/{stocktake_id}/shelves", {"items": items(tea, 1)})
    page.open(f"/office#/stocktake/{stocktake_id}/differences")
    page.see("Less than is reserved: orders will wait.")
    page.click("Finish")
    page.see("Change the stock to these counts?")
    page.click("Finish")
    page.see("1 count was recorded.")
    assert figures(site, tea) == (1, 0, 2)
    page.open("/office#/sales")
    assert "Ready" in page.row(older["number"])
    assert "Waiting for goods" in page.row(newer["number"])


def test_a_reserved_unit_is_sold_offline_and_an_offline_order_waits_too(page, site):
    vase = site.product(1)
    site.post("/orders", {"items": items(vase)})
    page.sign_in("clerk")
    open_counter(page)
    site.line.is_cut = True
    scan(page, vase["barcode"])
    pay(page)
    page.see("1 sale waits")
    scan(page, vase["barcode"])
    choose_more(page, "Customer order")
    page.click("Save the order")
    page.see("2 sales wait")
    page.reconnect()
    page.see("Order saved")
    assert figures(site, vase) == (0, 0, 2)


def test_an_exchange_and_a_changed_order_take_what_is_sold_out(page, site):
    tea, cup, pot = site.product(), site.product(0), site.product(0)
    sale = site.post("/sales", {"items": items(tea), "payments": [{"method": "CARD"}]})
    order = site.post("/orders", {"items": items(tea)})
    open_counter(page)
    scan(page, sale["number"])
    page.click("Exchange")
    page.click("One more")
    scan(page, cup["barcode"])
    page.click("Save the exchange")
    page.click("Sell anyway")
    page.see("The exchange is recorded")
    assert figures(site, cup) == (0, 0, 1)

    scan(page, order["number"])
    page.click("Change the items")
    total_is(page, "$4.35")
    scan(page, pot["barcode"])
    page.click("Save the order")
    page.click("Order anyway")
    page.see(f"Waiting for: 1 \u00d7 {pot['name']}")
    assert booked(site, pot)["order_id"] == order["order_id"]


def test_a_delivery_says_for_whom_to_put_goods_aside_and_the_till_shows_the_ready_order(page, site):
    mower = site.product(0)
    karim = site.post(
        "/users", {"name": "Karim Haddad", "phone": "514 555-0102", "email": f"{mower['sku']}@example.ca"}
    )
    order = site.post("/orders", {"items": items(mower, 2), "user_id": karim["user_id"], "allow_short": True})
    page.open(f"/office#/stock/{mower['product_id']}")
    page.click("Receive")
    page.type("1" + Keys.ENTER)
    page.see("Put aside for customers", "Karim Haddad", "Waiting for goods")
    page.check("put-aside")
    page.click("Done")

    page.open("/office#/delivery")
    page.fill("Scan a barcode", mower["barcode"] + Keys.ENTER)
    page.field(f"Quantity of {mower['name']}")
    page.click("Save the delivery")
    page.see("Put aside for customers", "514 555-0102", "Ready", "Print the slip", "E-mail that it is ready")

    page.open(f"/counter#/orders/{order['order_id']}")
    page.see("514 555-0102", "E-mail that it is ready")
    assert page.driver.execute_script("return document.querySelector('main a[href^=tel]').href") == "tel:514555-0102"
    page.wait(
        lambda: page.driver.execute_script("return document.querySelector('#tab-orders [title^=Ready]')"), "the badge"
    )


def test_the_till_names_who_has_reserved_the_last_unit_and_leads_to_a_customers_orders(page, site):
    tote = site.product(1)
    zoe = site.post("/users", {"name": f"Zoe {tote['sku']}"})
    open_counter(page)
    ready = site.post("/orders", {"items": items(tote), "user_id": zoe["user_id"]})
    waiting = site.post("/orders", {"items": items(tote), "user_id": zoe["user_id"], "allow_short": True})
    scan(page, tote["barcode"])
    page.click("Pay")
    page.see(f"Reserved for {zoe['name']} ({ready['number']}).", "this order has to wait")
    page.check("reserved-goods")
    page.click("Cancel")

    page.click("Customer")
    page.fill("Customer\u2019s name", zoe["name"])
    page.click(zoe["name"])
    page.see("2 open orders", ready["number"], waiting["number"])
    page.check("customer-orders")
    page.click("Done")
    page.click("2 open orders")
    page.click(waiting["number"])
    page.see(f"Waiting for: 1 \u00d7 {tote['name']}")


def test_archiving_warns_of_an_open_order_and_its_goods_can_still_be_received(page, site):
    mower = site.product(0)
    order = site.post("/orders", {"items": items(mower, 1), "allow_short": True})
    page.open(f"/office#/products/{mower['product_id']}")
    page.click("More")
    page.click("Archive")
    page.see(f"Open orders have these goods: {order['number']}")
    page.click("Archive")
    page.see("was archived")
    page.open(f"/office#/stock/{mower['product_id']}")
    page.see(mower["name"], "open orders still have it")
    page.click("Receive")
    page.type("1" + Keys.ENTER)
    page.see("Put aside for customers", "Ready")
