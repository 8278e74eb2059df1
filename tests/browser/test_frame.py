"""The frame of the pages in a real browser: who is signed in, the menu, and what their role sees."""


def test_the_ring_and_the_api_are_under_system_and_a_clerk_has_no_link_to_them(page, site):
    site.product()
    page.open("/office#/customers")
    page.see("Till", "Settings")
    assert "The ring" not in page.text()
    assert "System and backup" not in page.text()
    page.click("Settings")
    page.see("Staff and devices", "System and backup")
    page.click("System and backup")
    page.see("The ring", "The API")
    assert page.find("a", "The ring").get_attribute("href").endswith("/ring?lang=en")
    page.open("/")
    page.see("The till", "For students and developers The ring", "The API")
    page.sign_in("clerk", "Marie")
    page.open("/office")
    page.see("Marie", "Till")
    page.field("Name, SKU or barcode")
    assert "Reports" not in page.text()
    page.check("frame")
    page.open("/")
    page.see("The back office")
    page.see_no("The ring")
    page.see_no("The API")
    page.check("start")


def test_on_a_phone_a_button_opens_the_whole_menu(page):
    page.open("/office#/customers", language="fr", width=390)
    page.click("Menu")
    assert "Bons de commande" in page.dialog()
    page.check("menu-phone")
    page.click("Fournisseurs")
    page.see_no("Bons de commande")
    assert page.driver.current_url.endswith("#/suppliers")


def test_only_a_browser_that_lacks_what_the_pages_need_is_told_so(page):
    page.open("/counter")
    page.see("Basket")
    assert "too old" not in page.text()
    page.driver.execute_script("""
        for (const sheet of document.styleSheets) {
          const place = [...sheet.cssRules].findIndex((rule) => rule.conditionText?.includes(":modal"));
          place < 0 || sheet.deleteRule(place);
        }
    """)
    page.see("This browser is too old.")
