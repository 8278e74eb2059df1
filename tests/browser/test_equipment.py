"""The till's printer, drawer, display and camera."""

import base64
import re
from io import BytesIO

import pytest
from selenium.webdriver import Keys

from store_manager.services.printers import escpos
from tests.support.browser.cameras import photograph
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import booked, choose_more, items, open_counter, pay, scan, total_is
from tests.support.servers.printers import PULSE, printer_of, text_of
from tests.support.shop.tills import configured_shop

SOLD = "Sale complete"
PORTS = """
window.jobs = [];
const take = (bytes) => window.isUnplugged ? Promise.reject(new Error("unplugged")) : jobs.push([...bytes]);
const output = { direction: "out", type: "bulk", endpointNumber: 1 };
const nothing = async () => {};
const device = {
  vendorId: 1, productId: 2, open: nothing, close: nothing, claimInterface: nothing,
  configuration: { interfaces: [{ interfaceNumber: 0, alternate: { interfaceClass: 7, endpoints: [output] } }] },
  transferOut: async (_, bytes) => (await take(bytes), { status: "ok", bytesWritten: bytes.length }),
};
const port = { getInfo: () => ({}), close: nothing };
port.open = async () => (port.writable = new WritableStream({ write: take }));
const usb = { requestDevice: async () => device, getDevices: async () => [device] };
const serial = { requestPort: async () => port, getPorts: async () => [port] };
Object.defineProperties(navigator, { usb: { value: usb }, serial: { value: serial } });
"""


@pytest.fixture
def till():
    with configured_shop(name="Chez Zoé", language="en") as code:
        yield code


def go(page, route):
    page.driver.execute_script("location.hash = arguments[0]", f"#/{route}")


def openers(site, till):
    listed = site.get("/changes?kind=TILL")["changes"]
    return [one["by"] for one in listed if (one["action"], one["label"]) == ("DRAWER_OPENED", till)]


def test_a_network_printer_prints_and_its_drawer_opens_only_when_cash_moves(page, site, till):
    tea = site.product(name=f"Œuf à l\N{RIGHT SINGLE QUOTATION MARK}érable {unique_word()}", price="10.00")
    with printer_of(site.app, "printer-1"), printer_of(site.app, "printer-2") as printer:

        def paper(button):
            """Jobs keep their order, so all earlier pulses have arrived with this paper."""
            count = len(printer.papers)
            page.click(button)
            return page.wait(lambda: printer.papers[count:], "a paper")[0]

        open_counter(page)
        go(page, "equipment")
        page.fill("Print by", "Network printer")
        page.fill("Network printer", "printer-2")
        assert "é è ê ë î ô ù û œ" in paper("Print a test page")
        page.check("equipment")

        go(page, "sale")
        page.see("Basket")
        scan(page, tea["barcode"])
        pay(page, "Cash", "20")
        receipt, order = paper("Print the receipt"), booked(site, tea)
        assert all(part in receipt for part in (tea["name"], "Total CAD 11.50", "Change 8.50", f"{{B{order['number']}"))
        assert "11.50" not in paper("Gift receipt")
        assert printer.pulses == 1

        scan(page, tea["barcode"])
        pay(page, "Card")
        first, second = paper("Print the receipt"), paper("Print the receipt")
        assert ("Card 11.50" in first, "COPY" in first, "COPY" in second) == (True, False, True)
        assert printer.pulses == 1

        scan(page, order["number"])
        page.click("Return items")
        page.click("All")
        page.click("Save the return")
        assert "Refunded CAD 11.50" in paper("Print the receipt")
        assert printer.pulses == 2

        page.click("Shift")
        for button in ("Put cash in", "Take cash out"):
            page.click(button)
            page.type("5", Keys.TAB, button, Keys.ENTER)
            page.see(f"· {button}")
        assert paper("Print receipt 1") == receipt.replace("no. 1 ", "no. 1 COPY ") != receipt
        assert (printer.pulses, openers(site, till)) == (4, [])
        page.click("Open the drawer")
        go(page, "shift/1")
        assert "Expected in the drawer $0.00" in paper("Print the report")
        assert (printer.pulses, len(openers(site, till))) == (5, 1)

        printer.switch_off()
        go(page, "sale")
        page.click("Next sale")
        page.see("Basket")
        scan(page, tea["barcode"])
        pay(page, "Cash", "20")
        page.see(SOLD, "The drawer may not have opened. The server can")


def test_a_till_does_not_take_the_printer_of_another_unasked(page, site, till):
    other = unique_word()
    with configured_shop(tills=[{"till": till}, {"till": other}]), printer_of(site.app, other):
        page.open("/office")
        page.driver.execute_script("localStorage.setItem('/till/code', arguments[0])", till)
        choose_network_printer(page)
        page.see("Choose the printer")
        page.click("Print a test page")
        page.see("The server knows no network printer")


def choose_network_printer(page):
    open_counter(page)
    go(page, "equipment")
    page.fill("Print by", "Network printer")


@pytest.mark.usefixtures("till")
def test_a_network_printer_without_the_server_raises_no_doubt_about_the_sale(page, site):
    tea = site.product()
    choose_network_printer(page)
    page.click("Print a test page")
    page.see("The shop has no network printer yet", "The server knows no network printer")
    go(page, "sale")
    page.see("Basket")
    site.line.is_cut = True
    scan(page, tea["barcode"])
    pay(page, "Cash", "20")
    page.click("Print the slip")
    page.click("Try the printer again")
    page.see("The drawer may not have opened.", "Press again to retry")
    assert page.text().count("The network printer needs the server") == 2
    assert "may or may not be saved" not in page.text()


def test_an_exchange_does_not_pay_out_the_refund_of_a_colleague(page, site, till):
    tea = site.product(price="10.00")
    order = site.post("/sales", {"items": items(tea, 2), "payments": [{"method": "CASH"}], "till": till})
    with printer_of(site.app, till) as printer:
        choose_network_printer(page)
        go(page, f"orders/{order['order_id']}")
        page.click("Exchange")
        page.fill(tea["name"], "1")
        page.field("Scan the new items").send_keys(tea["barcode"], Keys.ENTER)
        page.see_no("Scan a product, or tap its tile.")
        page.driver.execute_script(
            """const send = fetch;
            window.fetch = (address, options) => address.endsWith("/exchanges")
              ? new Promise((resolve) => (window.approve = resolve)).then(() => send(address, options))
              : send(address, options);"""
        )
        page.click("Save the exchange")
        page.wait(lambda: page.driver.execute_script("return 'approve' in window"), "the exchange")
        site.post(f"/orders/{order['order_id']}/returns", {"items": items(tea), "till": till})
        page.driver.execute_script("approve()")
        page.click("Print the return")
        page.wait(lambda: printer.papers, "the receipt")
        assert ("Give back" in page.text(), printer.pulses) == (False, 0)


def test_the_office_opens_the_drawer_of_the_till_that_the_device_has_now(page, site, till):
    other, code = unique_word(), site.post("/gift-cards")["code"]
    site.patch("/shop", {"tills": [{"till": till}, {"till": other}]})
    site.post("/sales", {"gift_cards": [{"code": code, "amount": 25}], "payments": [{"method": "CASH"}], "till": other})
    with printer_of(site.app, other) as printer:
        choose_network_printer(page)
        page.driver.execute_script("localStorage.setItem('/till/code', arguments[0])", other)
        page.open("/office#/gift-cards")
        page.fill("Code of the card", code + Keys.ENTER)
        page.click("Pay out")
        assert page.field("From the till").get_property("value") == other
        page.click("Save the payout")
        page.wait(lambda: printer.pulses == 1, "the pulse")


@pytest.fixture
def ports(page):
    added = page.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": PORTS})
    yield lambda: [bytes(job) for job in page.driver.execute_script("return jobs")]
    page.driver.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", added)


def choose_port(page, way):
    open_counter(page)
    go(page, "equipment")
    page.fill("Print by", way)
    page.click("Choose the printer")
    page.see("Choose another printer")


def test_a_usb_printer_works_offline_and_no_name_gives_it_a_command(page, site, till, ports):
    tea = site.product(name="緑茶 \N{TEACUP WITHOUT HANDLE} Чай " * 4, price="10.00")
    page.sign_in("clerk", "Ada")
    choose_port(page, "USB")
    page.fill("Paper of this device", "Roll, 58 mm")
    page.click("Print a receipt after every sale")
    # The API refuses such a name, but an old row may have one.
    page.driver.execute_script("document.querySelector('.test-page .shop').append('\\x1bp\\x002ú \\x10\\x14\\x01')")
    page.click("Print a test page")
    assert text_of(page.wait(ports, "the test page")[0]).startswith("Chez Zoé p 2ú Test page")

    site.line.is_cut = True
    page.click("Open the drawer")
    go(page, "sale")
    page.see("Basket")
    scan(page, tea["barcode"])
    pay(page, "Cash", "20")
    page.wait(lambda: len(ports()) == 4, "the slip")
    site.line.mend()
    page.click("Try now")
    page.see(SOLD)
    assert page.wait(lambda: openers(site, till), "the opening") == ["Ada"]

    test_page, *pulses, slip = ports()
    assert pulses == [PULSE, PULSE]
    assert (escpos.check(test_page), escpos.check(slip), b"\x1dv0" in slip) == (False, False, True)
    assert all(part in text_of(slip) for part in ("Total $11.50", "Provisional slip", booked(site, tea)["number"]))


@pytest.mark.usefixtures("till")
def test_a_gift_card_counts_as_printed_only_after_the_write_and_the_display_hides_its_code(page, ports):
    choose_port(page, "Serial port")
    counter = page.driver.current_window_handle
    page.click("Open the display")
    go(page, "sale")
    choose_more(page, "Sell a gift card")
    page.fill("Amount", "50")
    page.click("Add")
    page.driver.execute_script("window.isUnplugged = true")
    pay(page, "Cash", "60")
    page.see(SOLD)
    code = page.text().partition("Gift card ")[2].split()[0]
    page.click("Print the gift card")
    page.see("Press again to retry", "Print the slip or write")
    page.driver.execute_script("window.isUnplugged = false")
    page.click("Print the gift card")
    page.click("Try the printer again")
    page.see_no("Print the slip or write")
    assert [code in text_of(job) for job in ports()] == [True]

    page.driver.switch_to.window(next(one for one in page.driver.window_handles if one != counter))
    try:
        page.see("Chez Zoé", "Gift card $50.00", "Total $50.00", "Change $10.00")
        assert code not in page.text()
        page.check("display")
        display = page.driver.current_window_handle
        page.driver.switch_to.window(counter)
        try:
            go(page, "orders")  # for the next customer
        finally:
            page.driver.switch_to.window(display)
        page.see("Welcome")
    finally:
        page.driver.close()
        page.driver.switch_to.window(counter)


@pytest.mark.usefixtures("till")
def test_the_display_names_each_saving_at_its_line(page, site):
    tea, mug = site.product(price="10.00"), site.product(price="8.00")
    site.post("/promotions", {"name": "Tea week", "kind": "each", "percent": 30, "products": [tea["product_id"]]})
    site.post("/promotions", {"name": "Big basket", "kind": "spend", "minimum": "15.00", "amount": "1.00"})
    open_counter(page)
    counter = page.driver.current_window_handle
    for product in (tea, mug):
        scan(page, product["barcode"])
    page.see("Big basket -$1.00")
    page.driver.switch_to.new_window()
    try:
        page.driver.get(f"{site.address}/counter/display")
        page.see(f"$10.00 Tea week -$3.00 {mug['name']}", "$8.00 Big basket -$1.00", "$4.00")
        page.check("display-savings")
    finally:
        page.driver.close()
        page.driver.switch_to.window(counter)


def test_the_camera_scans_without_the_browsers_detector(page, site):
    tea, picture = site.product(), BytesIO()
    photograph(tea["barcode"]).save(picture, "PNG")
    open_counter(page)
    page.driver.execute_script(
        """
        delete window.BarcodeDetector;
        performance.now = () => 0;
        navigator.mediaDevices.getUserMedia = async () => {
          const image = Object.assign(new Image(), { src: `data:image/png;base64,${arguments[0]}` });
          await image.decode();
          const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 480 });
          setInterval(() => canvas.getContext("2d").drawImage(image, 0, 0), 100);
          canvas.getContext("2d");
          return canvas.captureStream();
        };
        """,
        base64.b64encode(picture.getvalue()).decode(),
    )
    page.click("Scan with the camera")
    total_is(page, "$4.35")


@pytest.mark.usefixtures("till")
def test_the_dialog_prints_on_the_paper_of_the_device(page, site):
    def sizes_in_mm():
        pdf = base64.b64decode(page.driver.execute_cdp_cmd("Page.printToPDF", {"preferCSSPageSize": True})["data"])
        return [round(float(points) * 25.4 / 72) for points in re.findall(rb"/MediaBox \[0 0 ([\d.]+)", pdf)]

    tea = site.product()
    open_counter(page)
    page.driver.execute_script("window.print = () => {}; localStorage.setItem('store-manager.paper', '58mm')")
    site.line.is_cut = True
    scan(page, tea["barcode"])
    pay(page)
    page.click("Print the slip")
    assert sizes_in_mm() == [58]
    is_marked = "return !!document.querySelector('.letterhead p:not(.unprinted) strong')"
    assert not page.driver.execute_script(is_marked)
    page.click("Print the slip")
    page.wait(lambda: page.driver.execute_script(is_marked), "the mark of a copy")
    site.line.mend()
    page.click("Try now")
    page.driver.get(f"{site.address}/orders/{booked(site, tea)['order_id']}/receipt.html")
    assert sizes_in_mm() == [80]
