"""The ring as callers of the API and people in a browser see it."""

from __future__ import annotations

import json
import time
import urllib.request
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.common.by import By

from tests.support import waiting

if TYPE_CHECKING:
    from collections.abc import Callable

    from selenium.webdriver import Chrome
    from selenium.webdriver.remote.webelement import WebElement

PATIENCE_S = 60.0
PAUSE_S = 0.1
"""Between two looks at a page, each of which keeps three processes busy for 15 ms."""


def get(address: str) -> Any:
    with urllib.request.urlopen(address, timeout=PATIENCE_S) as response:
        return json.load(response)


def trace(store: str, product: dict[str, Any], **parameters: str) -> Any:
    query = "&".join(f"{name}={value}" for name, value in parameters.items())
    return get(f"{store}/cluster/trace/{product['product_id']}?{query}")


def answered(found: Any) -> list[str]:
    return [replica["address"] for replica in found["replicas"] if replica["answered_ms"] is not None]


def seen_alive(store: str, address: str) -> list[bool | None]:
    """Whether each of the other nodes sees this one as alive."""
    sights = {node["address"]: node["seen_by"] for node in get(f"{store}/cluster")["nodes"]}[address]
    return [sight["alive"] for sight in sights]


def until(condition: Callable[[], Any]) -> Any:
    """Wait for what the page shows, which may draw anew between finding and asking."""

    def is_shown() -> Any:
        with suppress(StaleElementReferenceException):
            if found := condition():
                return found
        time.sleep(PAUSE_S)
        return None

    return waiting.until(is_shown)


def one(page: Chrome, selector: str) -> WebElement:
    found: WebElement = page.find_element(By.CSS_SELECTOR, selector)
    return found


def texts(page: Chrome, selector: str) -> list[str]:
    """The texts of all elements, read at once so that none is replaced meanwhile."""
    script = "return Array.from(document.querySelectorAll(arguments[0]), (one) => one.innerText)"
    found: list[str] = page.execute_script(script, selector)
    return found


def open_page(page: Chrome, store: str, product: dict[str, Any], query: str = "lang=en") -> None:
    page.get(f"{store}/ring?{query}")
    choice = f'input[value="{product["product_id"]}"]'
    until(lambda: page.find_elements(By.CSS_SELECTOR, choice))
    one(page, choice).click()
    until(lambda: one(page, "#steps").is_displayed() and texts(page, "#step-answers strong"))


def shown_states(page: Chrome) -> list[str]:
    script = "return Array.from(document.querySelectorAll('#nodes tbody tr'), (row) => row.dataset.state)"
    found: list[str] = page.execute_script(script)
    return found
