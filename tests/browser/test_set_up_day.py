"""Home asks for the last day of set-up, and the settings keep it, in a real browser."""

from datetime import timedelta

import pytest

from tests.support.shop.locations import locations_restored

QUESTION = "When will all your stock be counted?"


@pytest.fixture(autouse=True)
def _restored(site):  # noqa: ARG001
    with locations_restored():
        yield


def test_home_leads_an_owner_to_the_day_and_the_activity_log_shows_it(page, site, today):
    page.sign_in("owner")
    page.open("/office")
    page.click("Choose when set-up ends")
    page.see(QUESTION, "Unless you choose another day, set-up ends on")
    page.check("set-up-home")
    page.click("Choose the day")
    page.see("The reports of past periods can change", "can hide a theft")
    page.fill("Last day of set-up", str(today + timedelta(days=95)))
    page.click("Save")
    page.see("Choose a day at most 90 days ahead.")
    page.check("set-up-dialog")
    page.fill("Last day of set-up", "2024-02-29")
    page.click("Save")
    page.see("Feb 29, 2024")
    page.check("set-up-settings")
    page.open("/office#/changes")
    page.see("Marie", "Location changed", "Last day of set-up: none → Feb 29, 2024")

    site.post("/locations", {"location": "east", "name": "Rive Est"})
    page.open("/office", language="fr", width=375)
    page.click("Choisir la fin de la mise en place")
    page.see("Choisir le jour pour Rive Est")
    assert page.text().count("Choisir le jour") == 1
    page.check("set-up-home-fr")
    page.click("Choisir le jour pour Rive Est")
    page.fill("Dernier jour de la mise en place", "2024-03-31")
    page.check("set-up-dialog-fr")
    page.click("Enregistrer")
    page.see("31 mars 2024")
    page.click("Modifier Dernier jour de la mise en place Main")
    page.fill("Dernier jour de la mise en place", "")
    page.click("Enregistrer")
    page.see("(les 30 premiers jours)")
    page.check("set-up-settings-fr")
    assert [one["set_up_until"] for one in site.get("/locations")["locations"]] == [None, "2024-03-31"]
    page.open("/office#/changes", language="fr", width=375)
    page.see("Magasin modifié Rive Est", "→ 31 mars 2024")
    page.check("set-up-log-fr")
