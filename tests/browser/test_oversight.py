"""What an owner sees of the drawer, discounts, write-offs and untaxed sales."""

from decimal import Decimal

from selenium.webdriver import Keys

from store_manager.services.access import keys
from tests.support.browser.order_pages import items_of, scan
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import open_line, total_is
from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.tills import configured_shop


def test_an_owner_sees_the_drawer_and_finds_discounts_and_refunds(page, site, seller):
    product, shift, name = (
        site.product(price="20.00", tax_class="zero"),
        f"/tills/{seller.till}/shifts/1",
        unique_word(),
    )
    site.patch("/shop", {"tills": [{"till": seller.till, "name": "Front"}]})
    page.sign_in("owner", "Marie")
    ada = site.app.test_client()
    ada.environ_base["HTTP_AUTHORIZATION"] = f"Bearer {keys.create(name, 'manager').secret}"
    sale = {"items": items_of(product), "payments": [{"method": "CARD"}]}
    ada.post(f"{shift}/cash-movements", json={"kind": "FLOAT", "amount": 100})
    ada.post(f"{shift}/cash-movements", json={"kind": "OUT", "amount": 15, "note": "Window cleaner"})
    reduced = ada.post("/sales", json=sale | {"discounts": [{"percent": 10, "reason": "Dent"}]}).json
    returned = ada.post("/sales", json=sale).json
    ada.post(f"/orders/{returned['order_id']}/returns", json={"items": items_of(product)})
    ada.post(f"{shift}/closing", json={"counted": 80})

    page.open("/office#/changes")
    page.fill("Person", name)
    page.see_no("Product created")
    page.see("Till closed")
    assert "$100.00" in page.row("Float added Front")
    for row, details, amount in (
        ("Cash out", "Note: Window cleaner", "-$15.00"),
        ("Till closed", "Expected: $85.00 · Counted: $80.00 · Left in the drawer: $80.00", "$5.00 short"),
        (reduced["number"], "Discount: $2.00", "$18.00"),
    ):
        assert f"{details} {name}" in page.row(row)
        assert page.row(row).endswith(amount)
    page.check("changes-money")
    page.fill("What", "Discounts")
    page.see_no("Till closed")
    page.see(reduced["number"])
    assert returned["number"] not in page.text()
    page.fill("What", "Refunds")
    page.see("Items returned", "-$20.00")
    assert reduced["number"] not in page.text()
    page.resize(390)
    page.fill("What", "Cash drawer")
    page.see("Till closed")
    page.check("changes-money-phone")


def test_reports_show_write_offs_and_untaxed_sales(page, site, seller):
    product = site.product(price="20.00", cost="7.35", tax_class="zero")
    untaxed = Decimal(site.get("/orders/reports/taxes")["untaxed"]) + 40
    order = seller.sell(product, 3)
    site.post(f"/orders/{order['order_id']}/returns", {"items": [items_of(product)[0] | {"restock": False}]})
    page.open("/office#/reports/margins")
    page.see("Written-off returns")
    assert page.row(product["name"]).endswith("$7.35")
    page.check("report-write-offs")
    page.fill("All reports", "Taxes")
    assert f"${untaxed:,}" in page.row("Untaxed sales")
    page.check("report-untaxed")
    page.fill("All reports", "Write-offs and losses")
    assert page.row(product["name"]).endswith("1 $7.35")
    page.open(f"/office#/stock/{product['product_id']}")
    page.see("Returned damaged")


def test_a_customer_is_relieved_of_ontarios_part_of_the_hst(page):
    with configured_shop("ontario"):
        page.open("/office#/customers")
        page.click("Add a customer")
        page.fill("Name", "Ann Hill")
        page.click("Exempt from tax")
        page.fill("Reason for the exemption", "Status card 12")
        page.click("Only Ontario\N{RIGHT SINGLE QUOTATION MARK}s part of the HST")
        page.see_no("Pays no HST")
        page.check("customer-relief")
        page.click("Save")
        page.see("Status card 12 (HST:8)")


def test_a_manager_at_the_till_approves_more_units_under_a_discount_at_todays_taxes(page, site):
    with configured_shop("sales-tax", percent=Decimal(10)):
        tea = site.product(price="10.00", tax_class="zero")
        order = site.post("/orders", {"items": items_of(tea), "discounts": [{"percent": 10, "reason": "Regular"}]})
        site.patch(f"/products/{tea['product_id']}", {"tax_class": None})
        try:
            team = Team(site.app, "Marie")
            cookies = team.till_of(team.add("Ada"))
            for name in ("store_device", "store_session"):
                cookie = {"name": name, "value": cookies.get_cookie(name).value, "url": site.address}
                page.driver.execute_cdp_cmd("Network.setCookie", cookie)
            page.open(f"/counter#/orders/{order['number']}")
            page.click("Change the items")
            total_is(page, "$9.00")
            scan(page, tea["barcode"])
            total_is(page, "$18.90")
            page.click("Save the order")
            page.see("Ada wants to give a discount", "Total $18.90")
            page.click("Marie")
            page.field("PIN of Marie")
            page.type(PIN, Keys.ENTER)
            page.see(f"{order['number']} is changed. Total: $18.90")

            page.click("Change the items")
            open_line(page, tea)
            page.click(f"Discount on {tea['name']}")
            page.fill("Percent off", "50")
            page.fill("Reason", "Late")
            page.click("Apply")
            page.click("Save the order")
            page.see("Ada wants to give a discount", "Total $13.95")
            page.click("Marie")
            page.field("PIN of Marie")
            page.type(PIN, Keys.ENTER)
            page.see(f"{order['number']} is changed. Total: $13.95")
        finally:
            page.driver.get("about:blank")
            reopen(site.app)
