"""After an upgrade, Home tells the owner once of the change of method, in a real browser."""

from datetime import timedelta

import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.services.reports import method_change
from store_manager.services.system import upgrades
from tests.support.browser.order_pages import save_file
from tests.support.upgrades import unfinished_upgrade

TASK = "Your stock is valued in a new way"


@pytest.fixture
def mug(site, travel):
    """Its stored value is 80. At the day's cost of 8.20, the 8 units are worth 65.60."""
    metadata_rows.record(method_change.DISMISSED_AT, "")
    with unfinished_upgrade():
        with travel.to(clocks.now() - timedelta(days=2)):
            mug = site.product(quantity=0)
            for change in (
                {"delta": 2, "unit_cost": 1},
                {"delta": -2, "reason": "LOST"},
                {"delta": 8, "unit_cost": 10},
            ):
                site.post(f"/stocks/{mug['product_id']}/adjustments", {"reason": "RECEIVED"} | change)
        upgrades.record_finish(clocks.now())
        yield mug


def test_the_owner_sees_the_difference_saves_its_entry_and_takes_it_off_home(page, mug, tmp_path):
    page.sign_in("owner")
    page.open("/office")
    page.click(TASK)
    page.click("See what has changed")
    assert page.row(mug["name"]).endswith("$80.00 $65.60 -$14.40")
    page.check("method-change")
    page.click("Export the entry")
    page.fill("Program", "hledger")
    assert "Change of method" in save_file(page, tmp_path, "Save the file", "change-of-method-*.journal").read_text()

    page.click("Take this off Home")
    page.wait(lambda: "Take this off Home" not in page.text(), "the button to go")
    page.open("/office#/reports", language="fr", width=375)
    page.click("Changement de méthode")
    page.see("Nouvelle valeur", "65,60")
    page.check("method-change-fr")
    page.open("/office")
    page.wait(lambda: page.driver.find_elements("css selector", ".task-board[aria-busy=false]"), "the tasks")
    assert TASK not in page.text()
