"""The ring on three real nodes: what the API says of it, and what people see of it in a real browser.

The tests of the page need Chromium and its driver (Debian: chromium, chromium-driver).
"""

from __future__ import annotations

import json
import urllib.error
import urllib.request
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest
from selenium.webdriver.common.keys import Keys

from tests.support.browser.ring_page import PATIENCE_S, answered, get, one, open_page, shown_states, texts, trace, until

if TYPE_CHECKING:
    from selenium.webdriver import Chrome

    from store_manager.hosting.lab.clusters import Cluster

PHONE = {"width": 360, "height": 740, "deviceScaleFactor": 1, "mobile": True}


def test_the_cluster_is_three_nodes_that_see_each_other_and_share_the_ring(store: str, three_nodes: Cluster) -> None:
    cluster = until(lambda: all_seen(get(f"{store}/cluster")))

    assert [node["address"] for node in cluster["nodes"]] == three_nodes.addresses
    assert {node["state"] for node in cluster["nodes"]} == {"UP"}
    assert [round(node["share"], 3) for node in cluster["nodes"]] == [0.333] * 3
    assert len({node["schema_version"] for node in cluster["nodes"]}) == 1
    assert cluster["copies"] == [{"datacenter": "dc1", "count": 3}]
    assert [one["until"] for one in cluster["ranges"]] == [node["tokens"][0] for node in cluster["nodes"]]
    assert all(one["replicas"][0] == one["owner"] and len(one["replicas"]) == 3 for one in cluster["ranges"])


def all_seen(cluster: Any) -> Any:
    sights = [sight["alive"] for node in cluster["nodes"] for sight in node["seen_by"]]
    return cluster if sights == [True] * 6 else None


@pytest.mark.parametrize(("level", "needed"), [("ONE", 1), ("QUORUM", 2), ("ALL", 3)])
def test_a_read_is_answered_by_as_many_replicas_as_its_level_needs(
    store: str, product: dict[str, Any], level: str, needed: int
) -> None:
    found = trace(store, product, level=level)

    assert (found["outcome"], found["name"], found["failures"]) == ("ANSWERED", product["name"], [])
    assert len(answered(found)) >= needed, "a slow machine asks one more"
    assert all(replica["asked"] for replica in found["replicas"] if replica["answered_ms"] is not None)
    assert found["coordinator"] in [replica["address"] for replica in found["replicas"]]
    assert found["complete"]
    assert {event["node"] for event in found["events"]} >= {found["coordinator"], *answered(found)}


def test_a_write_is_whole_and_nobody_notices_it(store: str, product: dict[str, Any]) -> None:
    address = f"{store}/products/{product['product_id']}"
    with urllib.request.urlopen(address, timeout=PATIENCE_S) as response:
        before = (response.headers["ETag"], response.read())

    found = trace(store, product, operation="WRITE")

    assert (found["outcome"], found["operation"], found["level"]) == ("ANSWERED", "WRITE", "LOCAL_QUORUM")
    assert len(answered(found)) >= 2
    assert any("Committing proposal" in event["activity"] for event in found["events"]), "it went all the way"
    with urllib.request.urlopen(address, timeout=PATIENCE_S) as response:
        assert (response.headers["ETag"], response.read()) == before


def test_what_is_not_there_is_not_followed(store: str) -> None:
    for query in ("", "?operation=WRITE", "?level=ONE"):
        with pytest.raises(urllib.error.HTTPError) as refused:
            get(f"{store}/cluster/trace/{uuid4()}{query}")
        assert json.load(refused.value)["code"] == "PRODUCT_NOT_FOUND"


def test_a_chosen_product_is_followed_from_its_key_to_who_answered(
    page: Chrome, store: str, product: dict[str, Any]
) -> None:
    open_page(page, store, product)
    found = trace(store, product)

    assert texts(page, "#step-product .big") == [product["name"]]
    assert texts(page, "#step-token .big") == [found["token"]]
    replicas = [replica["address"] for replica in found["replicas"]]
    assert [text.split()[-1] for text in texts(page, "#step-replicas li")] == replicas
    assert texts(page, "#step-answers strong")[0].startswith("QUORUM was met")
    assert page.execute_script("return document.querySelectorAll('#ring .node').length") == 3
    assert one(page, "#ring .marker").get_attribute("data-token") == found["token"]
    assert replicas[0] in str(one(page, "#ring-description").get_attribute("textContent"))
    assert len(texts(page, "#events tbody tr")) > 3

    one(page, 'input[name="operation"][value="WRITE"]').click()
    until(lambda: any("Committing proposal" in row for row in texts(page, "#events tbody tr")))
    assert texts(page, "#step-answers strong")[0].startswith("QUORUM was met: the write")


def test_the_page_says_it_all_by_keyboard_and_in_french(page: Chrome, store: str, product: dict[str, Any]) -> None:
    page.get(f"{store}/ring?lang=fr&product={product['product_id']}&level=ALL")
    until(lambda: texts(page, "#step-answers strong"))

    assert one(page, "html").get_attribute("lang") == "fr"
    assert texts(page, "#step-answers strong")[0].startswith("ALL est atteint")
    one(page, "body").send_keys(Keys.TAB)
    assert page.switch_to.active_element.get_attribute("class") == "skip"
    one(page, 'input[name="level"][value="ALL"]').send_keys(Keys.ARROW_LEFT)
    until(lambda: texts(page, "#step-answers strong")[0].startswith("QUORUM est atteint"))
    assert "level=QUORUM" in page.current_url
    assert "level=QUORUM" in str(one(page, 'a[lang="en"]').get_attribute("href"))


def test_on_a_phone_nothing_is_cut_off(page: Chrome, store: str, product: dict[str, Any]) -> None:
    page.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", PHONE)
    open_page(page, store, product, "lang=fr")

    too_wide = """
        return Array.from(document.querySelectorAll("main *:not(.scroll *):not(.unseen)"))
          .filter((one) => one.getBoundingClientRect().right > innerWidth + 1)
          .map((one) => one.outerHTML.slice(0, 80))"""
    assert page.execute_script("return document.documentElement.scrollWidth") <= PHONE["width"]
    assert page.execute_script(too_wide) == []


def test_a_node_that_hangs_and_comes_back_is_seen_live_and_said_aloud(
    page: Chrome, store: str, product: dict[str, Any], three_nodes: Cluster
) -> None:
    open_page(page, store, product)
    until(lambda: shown_states(page) == ["UP"] * 3)

    three_nodes.freeze(2)
    until(lambda: shown_states(page)[1] != "UP")
    assert "1 away" in texts(page, "#step-loss")[0]
    three_nodes.thaw(2)
    until(lambda: shown_states(page) == ["UP"] * 3)

    said = texts(page, '[role="log"] li')
    assert sum(three_nodes.addresses[1] in line for line in said) >= 2
