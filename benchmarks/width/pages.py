"""Every page, each loaded anew in one Chromium, which keeps its caches as an owner's browser does.

The page measures itself, from the start of the navigation until its content is there and nothing says "loading" any
more. Its statements include those of what it goes on loading afterwards, for up to `MAX_TRAILING_S`.
"""

from __future__ import annotations

import re
import shutil
import time
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from benchmarks.checkouts import ROOT
from benchmarks.server_processes import ChaosError
from benchmarks.width.measurements import PAGE_S, Measurement
from store_manager import vendor
from tests.support.browser import browsers

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from pathlib import Path

    from selenium.webdriver import Chrome

    from benchmarks.width.clients import Client
    from benchmarks.width.shops import Shop

POLL_S, QUIET_MS, MAX_TRAILING_S = 0.2, 400, 3.0

CONTENTS = {
    "/office": ".office main h1",
    "/counter": ".picks li",
    "/counter/display": "body *",
    "/sign-in": "h1",
    "/ring": "svg",
    "/swagger": ".swagger-ui .info",
}
"""By the path of a page, the selector of something that is there only with its content."""

NOT_TIMED = {
    "/": "It leads to another page.",
    **dict.fromkeys(("/counter-worker.js", "/openapi.json", "/swagger.json", "/trusted"), "It is no page."),
}
"""The other routes beside the API and the static files, and why they have no case."""

_TIMER = """
const state = (window.timing = { shownMs: null, changedMs: 0, waiting: 0, failures: [] });
const send = fetch;
window.fetch = async (...request) => {
  state.waiting += 1;
  try {
    const response = await send(...request);
    if (response.status >= 500) state.failures.push(`${response.status} from ${new URL(response.url).pathname}`);
    return response;
  } finally {
    state.waiting -= 1;
    state.changedMs = performance.now();
  }
};
addEventListener("error", (event) => state.failures.push(event.message));
new MutationObserver(() => {
  const isLoading = document.querySelector(".loading, [aria-busy=true], .picks > .small");
  if (isLoading || !document.querySelector(CONTENTS[location.pathname] ?? "html")) state.shownMs = null;
  else state.shownMs ??= state.changedMs = performance.now();
}).observe(document, { childList: true, subtree: true, attributeFilter: ["class", "aria-busy"] });
"""


def list_views(checkout: Path) -> Iterator[str]:
    """Yield the route of each entry of the back office's menu, and of each report."""
    office = checkout / "store_manager" / "web" / "static" / "office"
    views = (office / "views.js").read_text(encoding="utf-8")
    for name, entry in re.findall(r'\bname: "([\w-]+)",(.*?)\bload:', views, re.DOTALL):
        listed = re.search(r"pages: \[(.*?)\]", entry, re.DOTALL)
        yield from [f"{name}/{page}" for page in re.findall(r'"([\w-]+)"', listed[1])] if listed else [name]
    reports = (office / "reports" / "names.js").read_text(encoding="utf-8")
    yield from (f"reports/{name}" for name in re.findall(r'\bname: "([\w-]+)"', reports))


def list_pages(checkout: Path, shop: Shop, further: Mapping[str, str]) -> dict[str, str]:
    """Return the address of each page by the name of its case: of the lists, of one record, and `further` routes."""
    routes = {route: route for route in list_views(checkout)}
    routes |= {
        route: route for route in ("purchases/suggestions", "suppliers/bills", "customers/debts", "invoices/waiting")
    }
    routes |= {
        f"{view}/ID": f"{view}/{key}"
        for view, key in {
            "products": shop.product_ids[0],
            "customers": shop.user_id,
            "suppliers": shop.supplier_id,
            "sales": shop.order_id,
            "invoices": shop.invoice,
            "purchases": shop.purchase_order_id,
            "transfers": shop.transfer_id,
        }.items()
    }
    pages = {f"page /office#/{name}": f"/office?lang=en#/{route}" for name, route in {**routes, **further}.items()}
    pages["page /counter, first visit"] = "/counter?lang=en"
    return pages | {f"page {path}": f"{path}?lang=en" for path in CONTENTS if path != "/office"}


def lend_libraries(checkout: Path) -> None:
    """Give a checkout the pages' libraries of this one, unless it has its own. Git does not keep them."""
    folder = checkout / vendor.FOLDER.relative_to(ROOT)
    if not folder.exists():
        shutil.copytree(vendor.FOLDER, folder)


@contextmanager
def open_browser(client: Client, directory: Path) -> Iterator[Chrome]:
    """Start Chromium with the timer, and with the back office's own files in its cache. Raises `ChaosError`."""
    if not (browsers.CHROMIUM and browsers.DRIVER):
        raise ChaosError("The pages need Chromium and its driver (Debian: chromium, chromium-driver).")
    chrome = browsers.start_chrome(directory / "browser")
    try:
        chrome.set_window_size(1280, 844)
        source = f"{{ const CONTENTS = {CONTENTS!r}; {_TIMER} }}"
        chrome.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": source})
        measure("", "/office?lang=en#/staff", chrome, client)
        yield chrome
    finally:
        chrome.quit()


def measure(case: str, address: str, chrome: Chrome, client: Client) -> Measurement:
    """Load a page. It has failed if a request gets a status from 500, if a script fails, or if no content comes."""
    before = client.count_statements()
    chrome.get(client.url + address)
    while not _has_ended(timing := chrome.execute_script("return { ...timing, nowMs: performance.now() }"), client):
        time.sleep(POLL_S)
    failures = list(dict.fromkeys(timing["failures"]))
    if timing["shownMs"] is None:
        failures.append(f"no content, but: {chrome.execute_script('return document.body.innerText')}")
    chrome.get("about:blank")
    seconds = (timing["shownMs"] or timing["nowMs"]) / 1000
    return Measurement(case, seconds, client.count_statements() - before, PAGE_S, ", ".join(failures))


def _has_ended(timing: dict[str, Any], client: Client) -> bool:
    if timing["shownMs"] is None:
        return bool(timing["nowMs"] > client.max_s * 1000)
    is_quiet = not timing["waiting"] and timing["nowMs"] - timing["changedMs"] > QUIET_MS
    return bool(is_quiet or timing["nowMs"] - timing["shownMs"] > MAX_TRAILING_S * 1000)
