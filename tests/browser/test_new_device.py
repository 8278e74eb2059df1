"""A device becomes a till, stays with its own store, and is let in again after a restore."""

from dataclasses import replace
from uuid import uuid4

import pytest
from flask import Flask

from store_manager.app import WEB
from store_manager.controllers.access import first_page
from store_manager.dao import metadata as metadata_rows
from store_manager.hosting.network import shop_certificates
from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys, staff
from store_manager.services.system import restores
from store_manager.services.system import store_id as identity
from tests.support.browser.browsers import served
from tests.support.browser.till_driver import booked, open_counter, orders_of, pay, scan
from tests.support.shop.staff import OTHER_PIN, PIN, Team, new_browser, reopen
from tests.support.shop.tills import configured_shop
from tests.support.waiting import until


@pytest.fixture
def reopened(page, site):
    yield
    page.driver.get("about:blank")
    metadata_rows.record(restores.RESTORED, "")
    reopen(site.app)


def make_owners_link(site):
    keys.create(uuid4().hex, "owner")  # a store that `setup` has not closed needs a key before a link
    secret = keys.create_link("Owner", "owner").secret
    site.app.extensions[EXTENSION].keys.read()
    return f"/sign-in#{secret}"


def choose_pin_and_keep_code(page, pin):
    page.fill("Your PIN", pin)
    page.fill("Repeat the PIN", pin)
    page.check("set-up")
    page.click("Continue")
    page.click("I have written it down")
    page.click("Continue")


def answer_as(store_id):
    metadata_rows.record(identity.STORE_ID, store_id)
    identity.read_id()


def test_the_first_page_needs_no_other_file_and_notices_when_the_store_can_be_reached(page, site):
    plain = Flask(__name__, template_folder=WEB / "templates", static_folder=None)
    plain.add_url_rule("/", "first", lambda: first_page.respond(site.address, leads_to_till=True))
    site.line.is_cut = True
    with served(plain) as address:
        page.resize(390)
        page.driver.get(f"{address}/?lang=fr")
        page.see("empreinte SHA-256", "Importez shop.crt", "ne fait pas encore confiance")
        page.check("first-page")
        site.line.mend()
        page.see("Cet appareil fait confiance au serveur")
        assert page.driver.current_url.startswith(address), "a new device stays, and reads the next step"
        page.driver.get(address)
        until(lambda: page.driver.current_url.startswith(f"{site.address}/"))


@pytest.mark.usefixtures("reopened")
def test_a_further_device_gets_both_codes_and_the_fingerprint(page, site, settings, tmp_path, monkeypatch):
    set_up = replace(settings, store_address="shop.local", store_certificates=str(tmp_path))
    root, team = shop_certificates.provide_root(set_up), Team(site.app, browser=new_browser(site.app))
    context = replace(site.app.extensions[EXTENSION], settings=set_up)
    monkeypatch.setitem(site.app.extensions, EXTENSION, context)
    page.sign_in("owner", team.name)
    page.open("/office#/staff", width=820)
    page.click("Enrol another device")
    page.fill("Name of the device", "Tablet")
    page.click("Continue")
    page.see(set_up.first_page_url, root.fingerprint, "#device=")
    page.screenshot("two-codes")


@pytest.mark.usefixtures("reopened")
def test_an_owners_link_makes_a_till_that_is_ready_offline_and_does_so_again_after_a_restore(page, site, monkeypatch):
    site.product()
    with configured_shop():
        page.open(make_owners_link(site), width=820)
        page.click("Sign in")
        page.fill("Your name", "Léa")
        choose_pin_and_keep_code(page, PIN)
        page.see("Add the till to the home screen", "Yes The products and settings", "Not yet All files")
        assert "Ready to sell offline" not in page.text(), "no worker has stored the files"
        page.screenshot("not-ready")
        monkeypatch.setattr(site.line, "saves_downloads", False)
        page.reload()
        page.see("Ready to sell offline")
        page.check("ready")
        page.driver.execute_script(
            "caches.keys().then(([name]) => caches.open(name)).then((one) => one.delete('/static/till/till.js'))"
        )
        page.see("Not yet All files", "sell offline yet")
        monkeypatch.undo()

        for key in keys.list_all():
            keys.revoke(key)
        staff.clear_secrets()
        restores.record()
        link = make_owners_link(site)
        page.open("/counter", width=390)
        page.see("Nobody is signed in here", "The server was restored from a backup")
        page.fill("Code or link", site.address + link)
        page.click("Continue")
        page.see("No owner has a PIN, as after a restore", "Léa")
        choose_pin_and_keep_code(page, OTHER_PIN)
        page.see("This device as a till")
        page.screenshot("device-phone")
        assert [(one.name, one.has_pin) for one in staff.list_all()] == [("Léa", True)]


def test_a_till_keeps_its_sales_and_settings_from_another_store_until_somebody_moves_it(page, site, request):
    tea, own_id, other_id = site.product(price="10.00"), identity.read_id(), str(uuid4())
    request.addfinalizer(lambda: answer_as(own_id))
    with configured_shop(name="Chez Léa"):
        open_counter(page)
        answer_as(other_id)
        site.patch("/shop", {"name": "Empty"})
        page.open("/office")
        page.see("Empty")
        open_counter(page, width=820)
        page.see("Another shop answers at this address", "settings for Chez Léa")
        scan(page, tea["barcode"])
        pay(page)
        page.see("1 sale waits")
        page.check("other-store")

        page.click("Use the other shop")
        page.see("1 waiting sale stays on this device")
        page.click("Use the other shop")
        page.see("Empty", "This belongs to another shop")
        assert "Another shop answers" not in page.text()
        assert orders_of(site, tea) == []

        answer_as(own_id)
        page.open("/counter")
        page.click("Use the other shop")
        page.see("Move this till")
        page.click("Use the other shop")
        assert booked(site, tea)["total"] == "11.50"
