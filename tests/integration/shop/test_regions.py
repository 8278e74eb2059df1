"""The owner chooses the currency and the time zone, and no store gets prices in two currencies."""

from dataclasses import replace
from uuid import UUID

import pytest

from store_manager.app import create_app
from store_manager.dao import caches
from store_manager.dao import metadata as metadata_rows
from store_manager.errors import DatabaseUnavailable, SettingError
from store_manager.http.contexts import EXTENSION
from store_manager.models.facts import CURRENCY
from store_manager.money import CURRENCIES
from store_manager.services.catalogue import products
from store_manager.services.samples import first_start, pictures
from store_manager.services.shop import currencies
from store_manager.services.upkeep import currency_changes
from tests.support.database.keyspaces import clear

LAMP = {"sku": "OWN-1", "name": "Lamp", "price": 10}


@pytest.fixture
def api(settings, database):
    """A caller of a store after its first start, with the sample products."""
    clear(database)
    currency_changes.prepare(settings)
    list(first_start.load("CAD"))
    return create_app(settings, database).test_client()


def test_the_pages_of_a_shop_wait_for_its_country_but_callers_do_not(api, settings, database):
    shop = create_app(settings, database)
    with_address = replace(settings, store_address="lea.local")
    shop.extensions[EXTENSION] = replace(shop.extensions[EXTENSION], settings=with_address)
    client = shop.test_client()
    assert (api.get("/shop").json["needs_opening"], client.get("/shop").json["needs_opening"]) == (False, True)
    assert client.post("/products", json=LAMP).json["currency"] == "CAD"
    assert client.get("/shop").json["needs_opening"] is False


def test_each_country_proposes_what_the_store_accepts(api):
    found = {one["country"]: one for one in api.get("/shop/presets").json["countries"]}
    usual = {code: found[code]["currency"] for code in ("CA", "US", "CH", "GB", "HR", "MX", "SN", "JP")}
    assert " ".join(usual.values()) == "CAD USD CHF GBP EUR MXN XOF JPY"
    assert {one["currency"] for one in found.values()} <= {*CURRENCIES, None}
    for code in ("IE", "FI", "JP"):
        one = found[code]
        body = {name: one[name] for name in ("country", "currency", "preset", "percent") if one[name]}
        assert api.patch("/shop", json=body | {"timezone": one["timezones"][0]}).json["currency"] == one["currency"]


def test_a_country_proposes_its_cash_rounding_and_a_preset_without_one_keeps_it(api):
    found = {one["country"]: one["cash_step"] for one in api.get("/shop/presets").json["countries"]}
    assert [found[code] for code in ("BE", "NZ", "SE", "FR")] == ["0.05", "0.10", "1.00", None]
    api.patch("/shop", json={"cash_step": found["BE"]})
    assert api.patch("/shop", json={"preset": "vat", "percent": 21}).json["cash_step"] == "0.05"


def prices(api):
    return {one["sku"]: (one["price"], one["currency"]) for one in api.get("/products").json["products"]}


def id_of(api, sku):
    return api.get(f"/products?sku={sku}").json["products"][0]["product_id"]


def sell(api):
    return api.post("/orders", json={"items": [{"product_id": id_of(api, "MOUSE-1"), "quantity": 1}]})


def create(api):
    return api.post("/products", json=LAMP)


def touch(api):
    return api.patch(f"/products/{id_of(api, 'MOUSE-1')}", json={"price": 30})


def photograph(api):
    return api.put(f"/products/{id_of(api, 'LAMP-1')}/photo", data=pictures.draw("MUG"))


def test_the_choice_takes_the_samples_along_and_outlasts_a_restart(api, settings):
    retired = id_of(api, "CABLE-C")
    assert api.delete(f"/products/{retired}").status_code == 204
    chosen = api.patch("/shop", json={"currency": " jpy", "timezone": "asia/tokyo"}).json
    names = ("currency", "decimal_places", "currency_fixed_by", "timezone", "timezone_source")
    assert [chosen[name] for name in names] == ["JPY", 0, None, "Asia/Tokyo", "CHOICE"]
    assert prices(api)["MOUSE-1"] == ("25", "JPY")
    assert api.post("/products", json=LAMP | {"price": "1.5"}).status_code == 400

    api.patch("/shop", json={"currency": "EUR"})
    caches.forget()
    currency_changes.prepare(settings)
    assert prices(api)["MOUSE-1"] == ("24.95", "EUR")
    assert products.restore(UUID(retired)).currency == "EUR"
    assert {api.get(f"/products/{id_of(api, sku)}/photo").mimetype for sku in prices(api)} == {"image/jpeg"}
    assert (sell(api).json["currency"], metadata_rows.find(CURRENCY)) == ("EUR", "EUR")
    assert [api.get("/shop").json[name] for name in names] == ["EUR", 2, "PRICES", "Asia/Tokyo", "CHOICE"]


@pytest.mark.parametrize(
    ("act", "cause"), [(sell, "a sale"), (create, "OWN-1"), (touch, "MOUSE-1"), (photograph, "LAMP-1")]
)
def test_a_price_between_the_check_and_the_write_keeps_the_currency(api, monkeypatch, act, cause):
    find = currency_changes._find_price

    def find_then_act():
        monkeypatch.setattr(currency_changes, "_find_price", find)
        found = find()
        assert act(api).status_code < 300
        return found

    monkeypatch.setattr(currency_changes, "_find_price", find_then_act)
    refused = api.patch("/shop", json={"currency": "EUR", "name": "Not stored"})
    assert (refused.status_code, cause in refused.json["detail"]) == (409, True)
    assert {currency for _, currency in prices(api).values()} == {"CAD"}
    assert api.get("/shop").json["name"] is None


def test_a_server_that_missed_the_choice_stores_no_price_and_learns_it(api):
    outdated = currencies._known.value
    api.patch("/shop", json={"currency": "EUR"})
    for act in (sell, create):
        currencies._known.value = outdated
        refused = act(api).json
        assert (refused["code"], "EUR" in refused["detail"]) == ("CONTENDED", True)
    assert api.get("/orders").json["orders"] == []
    assert create(api).json["currency"] == "EUR"


def test_prices_wait_for_an_interrupted_change_which_any_server_finishes(api, monkeypatch):
    def die(*_):
        raise DatabaseUnavailable("The process has died.")

    with monkeypatch.context() as patch:
        patch.setattr(currency_changes, "_convert", die)
        assert api.patch("/shop", json={"currency": "JPY"}).status_code == 503
    assert [act(api).status_code for act in (sell, create, touch)] == [503] * 3
    currency_changes.catch_up()
    assert sell(api).json["currency"] == prices(api)["MOUSE-1"][1] == "JPY"


def test_settings_win_and_a_refused_request_changes_nothing(api, settings, database):
    api.patch("/shop", json={"cash_step": "0.05", "timezone": "Asia/Tokyo"})
    for body, param in (({"currency": "JPY"}, "cash_step"), ({"currency": "EURO"}, "currency")):
        assert api.patch("/shop", json=body).json["errors"][0]["param"] == param
    in_cents = {"currency": "JPY", "cash_step": None, "saved_discounts": [{"name": "Dent", "amount": "0.50"}]}
    assert "0.50" in api.patch("/shop", json=in_cents).json["errors"][0]["message"]
    assert api.patch("/shop", json={"currency": "EUR"}, headers={"If-Match": '"7"'}).status_code == 412
    assert prices(api)["MOUSE-1"][1] == "CAD"

    configured = replace(settings, store_currency="EUR", store_timezone="Europe/Paris")
    currency_changes.prepare(configured)
    client = create_app(configured, database).test_client()
    shown = client.get("/shop").json
    assert (shown["timezone"], shown["timezone_source"]) == ("Europe/Paris", "SETTING")
    assert (shown["currency_fixed_by"], prices(client)["MOUSE-1"][1]) == ("SETTING", "EUR")
    assert "STORE_CURRENCY=EUR" in client.patch("/shop", json={"currency": "USD"}).json["detail"]
    assert "STORE_TIMEZONE" in client.patch("/shop", json={"timezone": "UTC"}).json["detail"]


def test_a_store_of_an_older_version_keeps_the_currency_of_its_prices(api, settings, database):
    api.patch("/shop", json={"currency": "EUR"})
    create(api)
    for has_record in (True, False):
        database.raw.execute(f"DELETE FROM {settings.cassandra_keyspace}.shop_versions WHERE scope = 'currency'")
        metadata_rows.record(CURRENCY, "EUR" if has_record else "")
        caches.forget()
        with pytest.raises(SettingError, match="STORE_CURRENCY is JPY, but the prices of this store are in EUR"):
            currency_changes.prepare(replace(settings, store_currency="JPY"))
        currency_changes.prepare(settings)
        assert (currencies.current(), currencies.is_fixed()) == ("EUR", True)
