"""The real till of a release, in Chromium. It sells while its line to the server is cut."""

from contextlib import contextmanager

from selenium.webdriver import Keys
from werkzeug import Request, Response

from tests.support.browser.browsers import HEADLESS_SHELL, served, start_chrome
from tests.support.browser.page_driver import Visitor
from tests.support.browser.sites import Line, Site
from tests.support.formats import browser_storage
from tests.support.formats.old_servers import HOP_HEADERS

SALES = 2


class OldTill:
    def __init__(self, server, page):
        self._server = server
        self._page = page
        self._delivered = []

    @Request.application
    def forward(self, request):
        """Pass a request on to the server, which has another port after each start."""
        response = self._server.send(request.method, request.full_path, request.get_data(), dict(request.headers))
        if request.method == "POST" and request.path.startswith(("/sales", "/orders")):
            headers = {name: value for name, value in request.headers if name in {"Idempotency-Key", "Store-Id"}}
            sent = {"path": request.full_path.rstrip("?"), "data": request.get_data(as_text=True) or None}
            self._delivered.append(sent | {"headers": headers, "status": response.status_code})
        headers = {name: value for name, value in response.headers.items() if name.lower() not in HOP_HEADERS}
        return Response(response.content, response.status_code, headers)

    def sell_offline(self):
        """Sell one biscuit for cash and two by card, and return what the browser has stored."""
        page = self._page
        page.open("/counter")
        if self._server.release == "0.1.0":
            self._sell_in_first_till()
        else:
            self._sell()
        page.wait_for_disk()
        page.driver.get("about:blank")
        page.site.line.mend()
        return browser_storage.read(page)

    def _sell_in_first_till(self):
        page = self._page
        for units, method in ((1, "Cash"), (2, "Card")):
            page.wait(lambda: page.driver.find_elements("id", "code"), "the scan field")
            for _ in range(units):
                page.driver.find_element("id", "code").send_keys("TILL", Keys.ENTER)
            page.see(f"{3 * units}.00")
            page.site.line.is_cut = True
            page.click(method)
            page.wait(lambda units=units: self._count_first_sales() == units, "the waiting sale")

    def _count_first_sales(self):
        return self._page.driver.execute_script("return Object.keys(localStorage).join().split('/sale/').length - 1")

    def _sell(self):
        page = self._page
        page.click("front")
        page.see("Offline biscuit")
        page.site.line.is_cut = True
        for units, method, waiting in ((1, "Cash", "1 sale wait"), (2, "Card", "2 sales wait")):
            page.type(f"TILL{Keys.ENTER}" * units)
            page.see(f"{3.45 * units:.2f}")
            page.click("Pay")
            page.click(method)
            page.see(waiting)

    def deliver(self):
        """Open the till again, and return the requests with which it delivers its sales."""
        self._delivered.clear()
        self._page.open("/counter")
        last_step = "/fulfilment" if self._server.release == "0.1.0" else "/sales"
        self._page.wait(lambda: sum(sent["path"].endswith(last_step) for sent in self._delivered) == SALES, "the sales")
        return self._delivered


@contextmanager
def opened(server):
    line = Line()
    with served(line) as address, start_chrome(program=HEADLESS_SHELL) as driver:
        till = OldTill(server, Visitor(driver, Site(None, line, address)))
        with line.leading_to(till.forward):
            yield till
