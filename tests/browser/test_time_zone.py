"""The choice of the time zone in the settings, and the till's warning, in a browser."""

from tests.support.shop.tills import configured_shop


def test_an_owner_chooses_the_time_zone_and_a_till_elsewhere_warns(page, site):
    site.product()
    with configured_shop(preset=None):
        page.open("/office#/settings")
        page.click("Edit Currency and time zone")
        page.see("It can no longer change")
        page.fill("Time zone", "Pacific/Chatham")
        page.check("region")
        page.click("Save")
        page.see("The settings are saved")
        assert site.get("/shop")["timezone"] == "Pacific/Chatham"
        page.open("/office#/settings", language="fr")
        page.see("Devise et fuseau horaire", "Pacific/Chatham")
        page.open("/counter")
        page.see("but the shop is in Pacific/Chatham")
        page.click("Understood")
        page.open("/counter")
        page.see("Basket")
        assert "but the shop is in" not in page.text()


def test_a_tax_preset_keeps_the_language_that_the_owner_has_chosen_for_receipts(page, site):
    with configured_shop(preset=None, name="Chez Léa", language="en"):
        page.open("/office#/settings/taxes")
        page.click("Use a preset")
        page.click("Quebec")
        page.see("GST 5%, QST 9.975%", "Cash is rounded to $0.05", "Language of receipts")
        page.click("Save")
        page.wait(lambda: site.get("/shop")["taxes"], "the taxes")
        assert site.get("/shop")["language"] == "en"
