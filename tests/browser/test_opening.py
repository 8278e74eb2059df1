"""A shop of `setup`, from the owner's link to the first sale, by touch."""

from dataclasses import replace

import pytest

from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys
from store_manager.services.shop import shop
from store_manager.services.upkeep import currency_changes
from tests.support.browser.touch import Finger
from tests.support.database import keyspaces
from tests.support.shop.staff import PIN, reopen


@pytest.fixture
def link(page, site, settings, database, monkeypatch):
    """The second QR code of a new shop, and a tablet in Ireland."""
    keyspaces.clear(database)  # the fixture has fixed the currency
    currency_changes.prepare(settings)
    context = site.app.extensions[EXTENSION]
    set_up = replace(settings, store_address="shop.local", store_name="Chez Léa")
    monkeypatch.setitem(site.app.extensions, EXTENSION, replace(context, settings=set_up))
    monkeypatch.setattr("store_manager.controllers.access.devices._find_first_page", lambda: None)
    context.keys.are_needed = True
    page.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "Europe/Dublin"})
    yield f"/sign-in#{keys.create_link('Owner', 'owner', is_closed=True).code}"
    page.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": ""})
    page.driver.get("about:blank")
    reopen(site.app)


def test_an_owner_in_ireland_sells_in_euros_after_twelve_taps(page, link):
    finger = Finger(page)
    page.open(link, width=820)
    finger.tap("Sign in")
    for label, text in (("Your name", "Léa"), ("Your PIN", PIN), ("Repeat the PIN", PIN)):
        page.fill(label, text)
    for button in ("Continue", "I have written it down", "Continue"):
        finger.tap(button)
    page.see("Open your shop")

    page.open("/office#/products/new", language="fr", width=390)
    page.see("Ouvrez votre magasin", "Les prix comprennent")
    assert not page.find("input", "Prix"), "no page takes a price yet"
    page.check("opening-phone")

    page.open("/counter#/device", width=820)
    proposed = [page.field(label).get_attribute("value") for label in ("Country", "Name of the shop", "Rate in %")]
    assert proposed == ["IE", "Chez Léa", "23"]
    for label, text in (("Street", "4 Quay Street"), ("Postal code", "H91 X4A9"), ("City", "Galway")):
        page.fill(label, text)
    assert page.field("Smallest coin").get_attribute("value") == "0.05"
    page.check("opening")
    finger.tap("Open the shop", scroll=True)
    page.see("This device as a till")
    finger.tap("Close", scroll=True)
    finger.tap("Add products")
    page.fill("Name", "Mug")
    page.fill("Price", "12.30")
    finger.tap("Create the product", scroll=True)
    page.see("Mug was created", "Add another product")
    for button in ("Till", "Mug", "Pay", "Card"):
        finger.tap(button)
    page.see("Sale complete", "€12.30", "€2.30")
    assert finger.taps == 12
    opened = shop.read()
    assert (opened.chosen_timezone, str(opened.cash_step)) == ("Europe/Dublin", "0.05")
    assert "4 Quay Street" in opened.printed_address
