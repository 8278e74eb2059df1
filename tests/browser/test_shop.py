"""The first steps, the shop's settings and the state of the system, in a browser."""

from dataclasses import replace
from datetime import timedelta
from decimal import Decimal

import pytest

from store_manager.services.system import backup_records
from tests.support.browser.home_page import open_reminders
from tests.support.browser.sites import unique_word
from tests.support.shop.tills import configured_shop


@pytest.fixture(autouse=True)
def _settings_as_they_were(database):  # noqa: ARG001 - connects the DAOs
    with configured_shop(preset=None, tills=[]):
        yield


def test_an_empty_shop_leads_its_owner_to_the_first_sale(page, site):
    page.open("/office", language="fr", width=390, dark=True)
    open_reminders(page)
    page.see("Premiers pas", "Importer un fichier", "Configurer la connexion")
    page.check("home-empty-phone")
    page.open("/office")
    open_reminders(page)
    page.see("First steps", "Everybody at this computer may do everything.")
    page.check("home-empty")
    page.click("Enter the details")
    page.fill("Country", "Canada")
    page.fill("Name of the shop", "Librairie du Coin")
    page.fill("Name of the till", "Entrée 2")
    page.click("Open the shop")
    page.wait(lambda: page.field("Taxes").get_attribute("aria-invalid") == "true", "the question for the province")
    page.fill("Taxes", "Quebec")
    page.fill("Time zone", "America/Toronto")
    page.check("opening-dialog")
    page.click("Open the shop")
    page.see_no("Enter the details")
    assert page.text().count("Done") == 1
    links = [page.find("a", name).get_attribute("href") for name in ("Import a file", "Open the till")]
    assert [link.rpartition("/")[2] for link in links] == ["import", "counter?lang=en"]
    assert site.get("/shop")["tills"] == [{"till": "front", "name": "Entrée 2", "location": "main"}]
    items = [{"product_id": site.product(price="100")["product_id"], "quantity": 1}]
    page.open("/office")
    page.wait(lambda: page.text().count("Done") == 2, "the step of the products to be done")
    page.open("/office#/products/new")
    page.see("standard (GST 5% + QST 9.975%) reduced (GST 5%) zero (No tax)")
    sale = site.post("/sales", {"items": items, "payments": [{"method": "CARD"}], "till": "front"})
    assert sale["total"] == "114.98"
    page.open(f"/orders/{sale['order_id']}/receipt.html")
    page.see("Till Entrée 2")
    page.open("/office")
    page.see("Librairie du Coin", "reminder", " sale")
    page.see_no("Loading")
    assert "First steps" not in page.text()
    page.check("home")


def test_an_owner_sets_up_a_tax_a_later_rate_a_class_and_cash_rounding(page, site):
    page.open("/office#/settings/taxes", language="fr", width=390)
    page.see("Aucune taxe")
    page.check("settings-empty-phone")
    page.click("Ajouter une taxe")
    page.fill("Nom sur les reçus", "TVP")
    page.fill("Taux en", "7,5")
    page.click("Prévoir un nouveau taux")
    page.fill("Taux suivant", "8")
    page.click("Enregistrer")
    page.see("son propre premier jour")
    page.fill("Premier jour de ce taux", "2099-01-01")
    page.check("tax-phone")
    page.click("Enregistrer")
    page.see("Taux normal", "Taux zéro")
    page.click("Ajouter une classe")
    page.fill("Nom de la classe", "livres")
    page.click("TVP")
    page.click("Enregistrer")
    page.click("Modifier Prix")
    page.click("Mes prix comprennent les taxes")
    page.click("Enregistrer")
    page.see("Les prix comprennent les taxes")
    page.click("Paiements")
    page.click("Modifier Arrondi des espèces")
    page.fill("Plus petite pièce", "0,05")
    page.click("Enregistrer")
    page.see("Les espèces sont arrondies à 0,05")
    page.check("settings-phone")
    shop = site.get("/shop")
    assert [(Decimal(rate["percent"]), rate["from"]) for rate in shop["taxes"][0]["rates"]] == [
        (Decimal("7.5"), None),
        (8, "2099-01-01"),
    ]
    assert {one["name"]: one["taxes"] for one in shop["tax_classes"]} == {
        "standard": ["TVP"],
        "zero": [],
        "livres": ["TVP"],
    }
    page.open("/office#/settings/taxes", dark=True)
    page.see("7.5%")
    page.check("settings")
    page.click("Edit TVP")
    page.click("Remove")
    page.see("Remove TVP?")
    page.click("Remove")
    page.see("No tax is charged")
    assert site.get("/shop")["taxes"] == []


def test_a_colleagues_change_of_the_settings_is_kept_or_shown_before_it_is_replaced(page, site):
    page.open("/office#/settings/tills")
    page.click("Add a till")
    page.fill("Name of the till", "Entrée 2")
    site.patch("/shop", {"tills": [{"till": "back", "name": "Back"}]})
    page.click("Save")
    page.see("The settings are saved")
    assert [one["till"] for one in site.get("/shop")["tills"]] == ["back", "entree-2"]

    page.click("Shop")
    page.click("Edit Shop and receipts")
    page.fill("Name of the shop", "Mine")
    theirs = unique_word()
    site.patch("/shop", {"name": theirs, "phone": "555-0100"})
    page.click("Save")
    page.see(f"changed this while you were editing. It is now: {theirs}.")
    page.check("settings-conflict")
    assert site.get("/shop")["name"] == theirs
    page.click("Save")
    page.see("Phone 555-0100", "Name of the shop Mine")


def test_receipts_take_the_address_of_invoices_once_their_own_is_emptied(page, site):
    site.patch("/shop", {"name": "Mine", "address": "Old Lane"})
    page.open("/office#/settings")
    page.click("Edit Shop and receipts")
    for label, text in (("Street", "1 Main St"), ("Postal code", "H2X 1Y4"), ("City", "Laval"), ("Country", "Canada")):
        page.fill(label, text)
    page.fill("Address on receipts", "")
    page.check("shop-details")
    page.click("Save")
    page.see("Address 1 Main St Laval", "with an example of a sale. Mine 1 Main St Laval")
    page.screenshot("settings-shop")


def test_the_state_of_nodes_and_backup_is_told_in_plain_words(page, site, database, monkeypatch):
    monkeypatch.setattr(backup_records, "find_age_s", lambda: timedelta(hours=3, minutes=5).total_seconds())
    page.open("/office#/state")
    page.see("The server works", "The last backup is 3 hours old")
    page.check("state")

    health = database.health()
    dead = replace(health.nodes[0], address="127.0.0.9", up=False, clock_skew_s=None, schema_version=None)
    monkeypatch.setattr(database, "health", lambda: replace(health, nodes=(health.nodes[0], dead)))
    monkeypatch.setattr(backup_records, "find_age_s", lambda: timedelta(days=3, hours=1).total_seconds())
    page.resize(390, dark=True)
    page.click("Check again")
    page.see("1 of 2 computers does not answer", "more than 3 days old", "For your technician")
    assert "Does not answer" in page.row("127.0.0.9 Does")
    page.check("state-phone")
    site.line.is_cut = True
    page.click("Check again")
    page.see("Check that its computers are on")
