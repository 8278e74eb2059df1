"""A till forgets an erased customer, and keeps its basket when it loses its database."""

from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import (
    booked,
    choose_customer,
    choose_more,
    open_counter,
    orders_of,
    pay,
    scan,
    total_is,
)

READ_DEVICE = """
const result = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) });
async function read({ name }) {
  const database = await result(indexedDB.open(name));
  const stores = [...database.objectStoreNames].map((one) => database.transaction(one).objectStore(one).getAll());
  return Promise.all(stores.map(result)).finally(() => database.close());
}
const asText = (_, value) => (typeof value === "bigint" ? String(value) : value);
indexedDB.databases().then((all) => Promise.all(all.map(read)))
  .then((disk) => arguments[0](JSON.stringify([disk, { ...localStorage }, { ...sessionStorage }], asText)));
"""
FAIL_DISK = "IDBDatabase.prototype.transaction = () => { throw new DOMException('Failed', arguments[0]) }"
ERASED = "customer has been erased, so the till has removed them"


def add_customer(site):
    name = unique_word()
    return name, site.post("/users", {"name": name, "email": f"{name}@example.com"})["user_id"]


def erase(site, user_id):
    assert site.app.test_client().delete(f"/users/{user_id}").status_code == 204


def park(page, count):
    page.click("Park")
    page.wait(lambda: len(page.driver.find_elements("css selector", ".parked button")) == count, "the parked basket")


def resume(page, name):
    """Take up the oldest parked basket."""
    page.click("Resume")
    page.wait(lambda: name in page.driver.find_element("css selector", ".options").text, "the resumed basket")


def test_a_till_that_was_offline_forgets_an_erased_customer_everywhere(page, site):
    tea, mug = site.product(price="4.00"), site.product(price="7.00")
    (name, user_id), (other, _) = add_customer(site), add_customer(site)
    open_counter(page)
    for count, (product, customer) in enumerate([(tea, name), (mug, name), (mug, name), (mug, name), (mug, other)], 1):
        scan(page, product["barcode"])
        total_is(page, f"${product['price']}")
        choose_customer(page, customer)
        park(page, count)
    site.line.is_cut = True
    resume(page, name)
    pay(page)
    page.see("1 sale waits")
    resume(page, name)
    choose_more(page, "Customer order")
    page.fill("Note", f"Ring {name}")
    page.click("Save the order")
    page.see("2 sales wait")
    resume(page, name)
    page.wait_for_disk()
    assert f"{name}@example.com" in page.driver.execute_async_script(READ_DEVICE)

    erase(site, user_id)
    page.reconnect()
    page.see(ERASED, "Its customer has been erased.")
    page.wait(lambda: name not in page.driver.execute_async_script(READ_DEVICE), "a device without the customer")
    page.see_no(name)
    page.see(other)
    page.check("customer-erased")
    total_is(page, "$7.00")
    sale = booked(site, tea)
    assert (sale["user_id"], [flag["kind"] for flag in sale["flags"]]) == (None, ["CUSTOMER"])
    site.post(f"/orders/{sale['order_id']}/review", {})
    assert orders_of(site, mug) == []


def test_a_payment_goes_on_without_a_customer_who_has_just_been_erased(page, site):
    tea, (name, user_id) = site.product(price="4.00"), add_customer(site)
    open_counter(page)
    scan(page, tea["barcode"])
    choose_customer(page, name)
    page.click("Pay")
    page.see("To pay")
    page.hold_requests(but="/sales")  # so only the refusal tells the till
    erase(site, user_id)
    page.click("Card")
    page.see(ERASED, "Card $4.00")
    page.see_no(name)
    page.check("erased-while-paying")
    page.release_requests()
    page.click("Finish")
    page.see("Sale complete")
    assert (booked(site, tea)["user_id"], booked(site, tea)["flags"]) == (None, [])


def test_a_till_that_loses_its_database_offers_a_reload_and_keeps_what_was_paid(page, site):
    tea = site.product(price="30.00")
    open_counter(page)
    scan(page, tea["barcode"])
    pay(page, "Cash", "10")
    total_is(page, "$20.00", "due")
    is_on_disk = "return JSON.parse(sessionStorage['/till']).isPartPaymentOnDisk"
    page.wait(lambda: page.driver.execute_script(is_on_disk), "the part on disk")
    page.resize(390)
    page.driver.execute_script(FAIL_DISK, "UnknownError")
    page.click("Card")
    page.see("Nothing was sold. Press Reload", "Reload it: the basket stays.")
    assert "space" not in page.text()
    page.check("database-lost")
    page.click("Reload")
    page.see_no("Nothing was sold")
    page.click("Finish")
    page.see("Sale complete")
    assert [(one["method"], one["amount"]) for one in booked(site, tea)["entries"]] == [
        ("CASH", "10.00"),
        ("CARD", "20.00"),
    ]

    page.resize(1280)
    scan(page, tea["barcode"])
    page.click("Pay")
    page.driver.execute_script(FAIL_DISK, "QuotaExceededError")
    page.click("Cash")
    page.see("Nothing was sold, because this device is full.", "so the till can\u2019t store its data")
    assert "Reload" not in page.text()
