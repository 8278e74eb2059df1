"""The shop's own payment methods, a mistyped closing, alarms, and a scan while the till loads."""

import threading

from selenium.webdriver import Keys

from store_manager.services.shop import regions
from store_manager.services.system import alarms, disks
from tests.support.browser.till_driver import booked, open_counter, pay, scan, total_is
from tests.support.shop.tills import configured_shop, pick


def test_an_added_method_pays_offline_and_refunds(page, site):
    tea = site.product(price="10.00")
    with configured_shop("france"):
        page.open("/office#/settings/payments")
        page.click("Add a payment method")
        page.fill("Name of the method", "gift card")
        page.click("Save")
        page.see("This name is reserved")
        for button in ("Meal voucher", "Save", "Edit Meal voucher"):
            page.click(button)
        page.fill("Name of the method", "Lunch pass")
        page.click("Save")
        page.see("Lunch pass", "MEAL_VOUCHER")

        open_counter(page)
        scan(page, tea["barcode"])
        site.line.is_cut = True
        pay(page, "Lunch pass", "11")
        page.see("Only cash gives change")
        page.fill("Amount given", "8")
        page.check("own-methods")
        page.click("Lunch pass")
        page.click("Cash")
        page.see("Sale complete, saved offline")
        page.reconnect()
        order = booked(site, tea)
        assert [pick(one, "method amount") for one in order["entries"]] == [["MEAL_VOUCHER", "8.00"], ["CASH", "2.00"]]

        page.open(f"/counter#/orders/{order['order_id']}")
        page.click("Return")
        page.fill(tea["name"], "1")
        page.fill("Refund", "Lunch pass")
        page.see("$10.00 (Lunch pass)")
        keep_the_excess(page, site)


def keep_the_excess(page, site):
    soup = site.product(price="8.50")
    page.open("/office#/settings/payments")
    for button in ("Edit Lunch pass", "Keeps the excess", "Save"):
        page.click(button)
    page.see("Keeps the excess · Code")
    open_counter(page)
    scan(page, soup["barcode"])
    pay(page, "Lunch pass", "10")
    page.see("No change for the excess of $1.50")
    page.click("Finish")
    page.see("Sale complete", "Lunch pass $10.00", "Excess, no change given $1.50")
    assert pick(booked(site, soup)["entries"][0], "amount rounding") == ["8.50", "1.50"]


def test_a_manager_sees_alarms_and_corrects_a_closing_but_a_clerk_does_not(page, site, monkeypatch):
    monkeypatch.setattr(alarms, "list_open", lambda _: [alarms.Alarm("BACKUP_DISK_MISSING")])
    monkeypatch.setattr(disks, "are_same", lambda *_: True)
    with configured_shop() as till:
        site.post(f"/tills/{till}/shifts/1/cash-movements", {"kind": "FLOAT", "amount": 125})
        site.post(f"/tills/{till}/shifts/1/closing", {"counted": 1250, "left_in_drawer": 100})
        page.sign_in("manager")
        page.open("/counter#/shift/1")
        page.see("$1,125.00 over", "The backup disk is missing")
        page.wait(lambda: page.find("[role=img]", "1 alarm"), "the mark on the tab")
        page.click("Correct the count")
        page.fill("Cash counted", "125")
        page.click("Save")
        page.see("No difference", "Left in the drawer $100.00", "Its first count was $1,250.00")
        page.check("closing-corrected")
        page.open("/office#/state")
        page.see("on the same disk as your data")

        site.post(f"/tills/{till}/shifts/2/closing", {"counted": "1800.50"})
        page.open("/counter#/shift/2")
        page.click("Correct the count")
        page.fill("Cash counted", "180,05")
        page.click("Save")
        page.see("Its first count was $1,800.50")
        page.open("/counter#/shift")
        page.see("The last shift left $180.05")

        page.sign_in("clerk", "Ada")
        page.open("/counter#/shift/1")
        page.see("Ada", "No difference")
        page.see_no("Correct the count")
        page.see_no("The backup disk is missing")


def test_scans_before_the_till_is_drawn_reach_the_basket(page, site, monkeypatch):
    code, has_scanned = site.product(price="2.00")["barcode"], threading.Event()
    monkeypatch.setattr(regions, "needs_opening", lambda _: not has_scanned.wait(60))  # holds `GET /shop` back
    page.open("/counter")
    page.type(code, Keys.ENTER, code, Keys.TAB, code[:5])
    was_drawn = page.driver.find_elements("id", "code")
    has_scanned.set()
    scan(page, code[5:])
    total_is(page, "$6.00")
    assert not was_drawn
