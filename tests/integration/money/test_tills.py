"""The shop's settings, closings, gift cards and receipts, through the API."""

import html
import re
from datetime import date, timedelta
from decimal import Decimal
from unittest.mock import patch
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.errors import DatabaseUnavailable, InsufficientBalance
from store_manager.services.access import callers
from store_manager.services.money import gift_cards, shifts
from store_manager.services.shop import presets, shop
from tests.support.shop import shops
from tests.support.shop.tills import TillClient, configured_shop, pick


@pytest.fixture
def counter(app):
    with configured_shop(name="Chez <b>Zoé</b>") as till:
        yield TillClient(app, till, price="10.00")


def params_of(response):
    return [error["param"] for error in response.json["errors"]]


def test_each_preset_gives_its_total(counter):
    totals = {}
    for preset in counter.get("/shop/presets")["presets"]:
        counter.request(
            "PATCH", "/shop", {"preset": preset["preset"]} | ({"percent": "8,875 %"} if preset["needs_percent"] else {})
        )
        totals[preset["preset"]] = counter.post("/orders/quote", {"items": counter.items(10)})["total"]
        counter.request("PATCH", "/shop", preset["settings"])  # what is read can be sent back
    assert totals == {
        "quebec": "114.98",
        "ontario": "113.00",
        "france": "100.00",
        "sales-tax": "108.88",
        "vat": "100.00",
    }


def test_wrong_settings_are_refused_by_field_and_change_nothing(counter):
    before = counter.get("/shop")
    gst, qst = before["taxes"]
    for param, body in {
        "tills[1].till": {"tills": [{"till": "a"}, {"till": "a"}]},
        "tills[0].till": {"tills": [{"till": "a/b"}]},
        "tax_classes[0].taxes": {"taxes": [gst]},
        "taxes[0].rates[0].percent": {"taxes": [gst | {"rates": [{"percent": -5}]}, qst]},
        "taxes[0].rates[1].from": {"taxes": [gst | {"rates": gst["rates"] * 2}, qst]},
        "default_tax_class": {"default_tax_class": None},
        "cash_step": {"cash_step": 0},
        "percent": {"preset": "sales-tax"},
        "accounts[0].account": {"accounts": [{"account": "sale", "number": "1"}]},
    }.items():
        assert params_of(counter.request("PATCH", "/shop", body, status=400)) == [param]
    assert counter.get("/shop") == before


def test_simultaneous_changes_are_all_kept_and_old_versions_stay(counter):
    before, names = counter.request("GET", "/shop"), ["name", "address", "phone"]
    shops.at_once(3, lambda number: shop.change({names[number]: "new"}))
    assert pick(counter.get("/shop"), "name address phone") == ["new"] * 3
    assert counter.get(f"/shop?version={before.json['version']}") == before.json
    counter.request("PATCH", "/shop", {"name": "late"}, status=412, If_Match=before.headers["ETag"])


def test_a_rate_begins_on_its_day(counter):
    rates = [{"percent": 15, "from": "2016-10-01"}, {"percent": 14, "from": "2013-04-01"}]
    counter.request("PATCH", "/shop", {"taxes": [{"code": code, "rates": rates} for code in ("GST", "QST")]})
    days = (date(2013, 3, 31), date(2016, 9, 30), date(2016, 10, 1))
    assert [shop.read().rates("reduced", day) for day in days] == [{}, {"GST": 14}, {"GST": 15}]


def test_a_product_has_only_a_class_of_the_shop_also_one_that_another_server_just_added(counter):
    product, classes = f"/products/{counter.product_id}", counter.get("/shop")["tax_classes"]
    assert params_of(counter.request("PATCH", product, {"tax_class": "livres"}, status=400)) == ["tax_class"]
    counter.post("/products", {"sku": uuid4().hex, "name": "Book", "price": 1, "tax_class": "livres"}, status=400)
    outdated = shop._newest.value
    counter.request("PATCH", "/shop", {"tax_classes": [*classes, {"name": "livres", "taxes": ["GST"]}]})
    shop._newest.value = outdated
    counter.request("PATCH", product, {"tax_class": " Livres"})
    assert counter.sell_units()["total"] == "10.50"
    assert params_of(counter.request("PATCH", "/shop", {"tax_classes": classes}, status=400)) == ["tax_classes"]
    counter.request("DELETE", product)
    counter.request("PATCH", "/shop", {"tax_classes": classes})


def test_an_exemption_covers_the_named_taxes_and_a_clerk_can_not_grant_it(counter, monkeypatch):
    user = shops.new_user()
    path, exemption = f"/users/{user.user_id}", {"tax_exemption": "Certificate 7", "exempt_from": "qst"}
    assert params_of(counter.request("PATCH", path, exemption | {"exempt_from": "VAT"}, status=400)) == ["exempt_from"]
    counter.request("PATCH", path, exemption)
    assert counter.sell_units(user_id=str(user.user_id))["total"] == "10.50"
    taxes = [pick(tax, "code taxable exempt total") for tax in counter.get(counter.shift())["taxes"]]
    assert taxes == [["GST", "10.00", "0.00", "0.50"], ["QST", "0.00", "10.00", "0.00"]]

    monkeypatch.setattr(callers, "caller", lambda: callers.Caller("Léo", "clerk", uuid4()))
    new = {"name": "Al", "email": f"{uuid4()}@example.ca", "tax_exemption": "A friend"}
    counter.post("/users", new, status=403)
    counter.post("/batches/customers", {"lines": [new]}, status=403)
    counter.request("PATCH", path, {"exempt_from": None}, status=403)
    counter.request("PATCH", path, {"tax_exemption": None, "exempt_from": None})


def test_a_closing_reports_cash_methods_and_taxes(counter):
    movements, closing = f"{counter.shift()}/cash-movements", f"{counter.shift()}/closing"
    for _ in range(2):
        counter.post(movements, {"kind": "FLOAT", "amount": 100}, Idempotency_Key="float")
    counter.post(movements, {"kind": "FLOAT", "amount": 90}, Idempotency_Key="float", status=422)
    counter.post(movements, {"kind": "OUT", "amount": 200}, status=409)
    counter.post(movements, {"kind": "out", "amount": 20, "note": "Windows"})
    counter.sell_units(10, {"tendered": 120})  # 114.98, rounded to 115.00
    before_last_sale = counter.request("GET", counter.shift()).headers["ETag"]
    counter.take_back(counter.sell_units(2, {"method": "CARD"}))

    count = {"counted": "194.50", "left_in_drawer": 100}
    counter.post(closing, count, If_Match=before_last_sale, status=412)
    report = counter.post(closing, count)
    assert pick(report, "expected difference sales returns rounding") == ["195.00", "-0.50", "120.00", "10.00", "0.02"]
    assert [pick(one, "method paid refunded") for one in report["methods"]] == [
        ["CARD", "23.00", "11.50"],
        ["CASH", "115.00", "0.00"],
    ]
    assert [pick(one, "percent taxable total") for one in report["taxes"]] == [
        ["5", "110.00", "5.50"],
        ["9.975", "110.00", "10.98"],
    ]
    assert [one["amount"] for one in counter.get(movements)["cash_movements"]] == ["100.00", "-20.00"]

    assert counter.sell_units()["receipt_number"] == 4
    assert counter.post(closing, count) == report
    assert counter.post(closing, {"counted": 1}, status=409)["code"] == "SHIFT_CLOSED"
    counter.post(movements, {"kind": "IN", "amount": 1}, status=409)
    assert pick(counter.get("/tills")["tills"][0]["open_shift"], "shift expected first_receipt") == [2, "111.50", 4]
    for path, status in ((counter.shift(3), 404), (counter.shift("x"), 400), ("/tills/nowhere", 404)):
        counter.get(path, status=status)


@pytest.mark.parametrize("number", [1, 2])
@pytest.mark.parametrize(
    ("method", "path", "body", "expected"),
    [
        ("GET", "", None, {"counted": "7.00"}),
        ("POST", "/closing", {"counted": 1}, {"code": "SHIFT_CLOSED"}),
        ("POST", "/cash-movements", {"kind": "IN", "amount": 1}, {"code": "SHIFT_CLOSED"}),
    ],
)
def test_a_shift_that_a_colleague_opens_and_closes_during_a_request_is_found(
    counter, before, number, method, path, body, expected
):
    if number == 2:
        with patch.object(shifts, "open_next", side_effect=DatabaseUnavailable("Lost before the next shift")):
            counter.post(f"{counter.shift(1)}/closing", {"counted": 0})
    before(shifts, "get_open", lambda: shifts.close(counter.till, number, None, counted=Decimal(7)))
    response = counter.request(method, counter.shift(number) + path, body, status=200 if method == "GET" else 409)
    assert expected.items() <= response.json.items()


def test_the_list_leaves_out_a_till_that_a_colleague_removes_meanwhile(counter, before):
    counter.request("PATCH", "/shop", {"tills": [{"till": counter.till}, {"till": uuid4().hex}]})
    before(shifts, "get_open", lambda: shop.change(presets.expand({"tills": [{"till": counter.till}]}, "CAD")))
    assert [one["till"] for one in counter.get("/tills")["tills"]] == [counter.till]


def test_a_till_can_be_removed_only_when_it_is_closed_and_empty(counter):
    def remove(status):
        return counter.request("PATCH", "/shop", {"tills": []}, status=status)

    counter.request("PATCH", "/shop", {"tills": [{"till": counter.till}, {"till": uuid4().hex}]})
    counter.sell_units(1, {"method": "CARD"})
    assert counter.till in remove(400).json["errors"][0]["message"]
    counter.request("PATCH", "/shop", {"tills": [{"till": counter.till, "name": "Renamed"}]})
    counter.post(f"{counter.shift()}/closing", {"counted": 20})
    assert params_of(remove(400)) == ["tills"]
    counter.post(f"{counter.shift(2)}/closing", {"counted": 20, "left_in_drawer": 0})
    assert remove(200).json["tills"] == []

    counter.sell_units(sold_at=f"{clocks.now().isoformat()}Z")
    assert counter.post(f"{counter.shift(3)}/closing", {"counted": "11.50"})["difference"] == "0.00"


def test_an_offline_sale_that_arrives_after_the_closing_explains_its_surplus(counter):
    sold_at = clocks.now() - timedelta(minutes=5)
    counter.post(f"{counter.shift()}/closing", {"counted": "11.50"})
    counter.sell_units(sold_at=f"{sold_at.isoformat()}Z")
    assert pick(counter.get(counter.shift()), "difference late_cash_in_next_shift receipts") == ["11.50", "11.50", 0]
    assert counter.get(counter.shift(2))["late_cash"] == "11.50"


def test_a_full_shift_closes_by_itself_and_a_new_server_finds_all_shifts(counter, monkeypatch):
    monkeypatch.setattr(shifts, "MAX_POSTINGS", 2)
    assert [counter.sell_units()["receipt_number"] for _ in range(5)] == [1, 2, 3, 4, 5]
    shifts._last_seen.value.clear()

    def read_pages(path, name):
        page = counter.get(f"{path}/{name}?limit=1")
        yield from page[name]
        while page["next"]:
            page = counter.get(f"{path}/{name}?limit=1&cursor={page['next']}")
            yield from page[name]

    found = [pick(one, "shift counted expected") for one in read_pages(f"/tills/{counter.till}", "shifts")]
    assert found == [[3, None, "57.50"], [2, None, "46.00"], [1, None, "23.00"]]
    assert [one["number"] for one in read_pages(counter.shift(2), "receipts")] == [4, 3]


def test_a_card_is_found_as_people_type_it_and_its_rest_is_paid_out_once(counter):
    card = counter.sell_card("15.02")
    typed = card["code"].lower().replace("-", " ").replace("0", "o") + "\n"
    counter.sell_units(1, {"gift_card": typed})
    assert counter.post("/gift-cards/lookup", {"code": typed})["balance"] == "3.52"
    counter.post("/gift-cards/lookup", {"code": "none"}, status=404)
    path, body = f"/gift-cards/{card['card_id']}", {"method": "CASH", "till": counter.till}
    counter.post(f"{path}/payouts", body | {"amount": "3.53"}, status=409)
    for _ in range(2):
        payout = counter.post(f"{path}/payouts", body, Idempotency_Key="rest")
        assert pick(payout, "amount paid_out receipt_number") == ["3.52", "3.50", 3]
    assert [one["amount"] for one in counter.get(path)["operations"]] == ["-3.52", "-11.50", "15.02"]
    assert pick(counter.get(counter.shift()), "expected sales gift_cards_sold") == ["11.52", "10.00", "15.02"]


def test_a_payout_has_a_receipt_that_never_changes(counter):
    counter.request("PATCH", "/shop", {"name": "Chez Zoé"})
    card = f"/gift-cards/{counter.sell_card('3.52')['card_id']}"
    payout = counter.post(f"{card}/payouts", {"method": "CASH", "till": counter.till})
    assert [one["payout_id"] for one in counter.get(card)["operations"]] == [payout["payout_id"], None]
    counter.request("PATCH", "/shop", {"name": "Other"})
    path = f"{card}/payouts/{payout['payout_id']}/receipt"
    assert pick(counter.get(path), "kind number total rounding") == ["PAYOUT", 2, "3.52", "-0.02"]
    page = counter.request("GET", f"{path}.html?lang=fr").text
    assert [text for text in ("Chez Zoé", "Remboursement du solde", "3,52", "3,50") if text not in page] == []
    counter.get(f"{card}/payouts/{card[-36:]}/receipt", status=404)


def test_store_credit_is_found_by_its_customer_or_order(counter):
    for customer in ({}, {"user_id": str(shops.new_user().user_id)}):
        order = counter.take_back(counter.sell_units(**customer), method="STORE_CREDIT")
        for owner in filter(None, (customer, {"order_id": order["order_id"]})):
            assert counter.post("/gift-cards/lookup", owner)["balance"] == "11.50"


@pytest.mark.usefixtures("database")
def test_a_card_is_never_overspent_and_an_undone_debit_never_counts():
    card_id, order_id = uuid4(), uuid4()
    shops.at_once(3, lambda _: gift_cards.credit(card_id, "load", Decimal(25), order_id))
    outcomes = shops.at_once(6, lambda number: gift_cards.debit(card_id, str(number), Decimal(10), order_id))
    assert (outcomes.count(None), gift_cards.balance(card_id)) == (2, 5)
    shops.at_once(12, lambda number: gift_cards.undo_debit(card_id, str(number // 2), order_id))
    for number in range(6):
        with pytest.raises(InsufficientBalance):
            gift_cards.debit(card_id, str(number), Decimal(10), order_id)
    assert gift_cards.balance(card_id) == 25


def printed(counter, order, query=""):
    page = counter.request("GET", f"/orders/{order['order_id']}/receipt.html?{query}").text
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", page)).split())


def test_a_receipt_is_complete_in_both_languages_and_never_changes(counter):
    counter.request(
        "PATCH", "/shop", {"taxes": [tax | {"number": tax["code"] * 2} for tax in counter.get("/shop")["taxes"]]}
    )
    order = counter.sell_units(11, {"tendered": 120}, discounts=[{"amount": 10, "line": 0, "reason": "Fidèle"}])
    path = f"/orders/{order['order_id']}/receipt"
    first = [counter.request("GET", one).data for one in (path, f"{path}.html")]
    french = printed(counter, order)
    assert "Chez <b>Zoé</b> Nº TPS GSTGST Nº TVQ QSTQST Reçu nº 1" in french
    assert (
        "110,00 Remise (Fidèle) -10,00 Sous-total 100,00 [A] TPS 5 % sur 100,00 5,00 [B] TVQ 9,975 % sur 100,00 9,98 "
        f"Total CAD 114,98 Arrondi 0,02 Espèces 120,00 Monnaie rendue 5,00 Commande {order['number']}"
    ) in french

    counter.request("PATCH", "/shop", {"preset": "ontario", "name": "Other"})
    counter.request("PATCH", f"/products/{counter.product_id}", {"name": "Other", "price": 1})
    counter.take_back(order, 11)
    assert [counter.request("GET", one).data for one in (path, f"{path}.html")] == first
    assert "QST 9.975% on 100.00 9.98 Refunded CAD 114.98 Rounding 0.02 Cash 115.00" in printed(
        counter, order, "entry=2&lang=en"
    )
    counter.get(f"{path}?entry=3", status=404)


def test_a_deposit_has_its_own_receipt_and_the_sale_shows_included_tax(counter):
    counter.request("PATCH", "/shop", {"preset": "france"})
    order = counter.post("/orders", {"items": counter.items(3)})
    path = f"/orders/{order['order_id']}"
    counter.get(f"{path}/receipt", status=409)
    counter.post(f"{path}/payment", {"method": "CARD", "amount": 12, "till": counter.till})
    deposit = printed(counter, order)
    assert "Carte 12,00 Déjà payé 12,00 Reste à payer 18,00" in deposit
    counter.post(f"{path}/payment", {"method": "Chèque"})
    assert "Carte 12,00 Chèque 18,00 Total hors taxes 25,00 [A] TVA 20 % sur 25,00 5,00" in printed(counter, order)
    assert printed(counter, order, "entry=1") == deposit
