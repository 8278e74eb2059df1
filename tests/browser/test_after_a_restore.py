"""A till uploads its records by itself, and the owner applies them. `drill_lost_store.py` really loses a store."""

from store_manager.dao import metadata
from store_manager.services.common import restores
from tests.support.clerks import booked, open_counter
from tests.support.sites import unique_word
from tests.support.till_days import sell, sell_card, take_back
from tests.support.tills import configured_shop
from tests.support.waiting import until


def test_an_owner_waives_a_till_and_applies_the_records_of_the_other(page, site, request):
    tea, here, gone = site.product(price="10.00"), unique_word(), unique_word()
    with configured_shop(tills=[{"till": here}, {"till": gone, "name": "Cellar"}]):
        page.open("/office#/restore")
        page.see("This store was never restored")
        page.driver.execute_script("localStorage.setItem('/till/code', arguments[0])", here)
        sell(page, tea, 2, sell_card(page, "40"))
        take_back(page, booked(site, tea))
        request.addfinalizer(lambda: metadata.record(restores.RESTORED, ""))
        restores.record()
        open_counter(page)
        until(lambda: site.get("/restore/report")["tills"][0]["uploaded_at"], "the upload")
        page.open("/office")
        page.see("the bookings of the tills are not back yet")
        page.click("After a restore")
        page.see("4 records are waiting", "once no till is awaited")
        page.check("restore-waiting")
        page.click("Do not wait", row="Cellar")
        page.see("Go on without Cellar?")
        page.click("Do not wait")
        page.click("Apply the records")
        page.see("No record is waiting", "Came back: 0. Already in the store: 4.")
