"""A serial number or a customer is entered late, or was wrong."""

from decimal import Decimal

import pytest

from store_manager.models.shop import LoyaltyRule
from tests.support import audits
from tests.support.shop.invoices import BUYER, SELLER
from tests.support.shop.sale_items import CARD, new_item, one
from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.tills import TillClient, configured_shop


@pytest.fixture(scope="module")
def counter(app):
    with configured_shop(loyalty=LoyaltyRule(points=2, per=Decimal(1))) as till:
        client = TillClient(app, till)
        client.request("PATCH", "/shop", SELLER | {"language": "en", "timezone": "America/Toronto"})
        yield client
        assert audits.find_wrong() == []


def numbers(api, query):
    return [order["number"] for order in api.get(f"/orders?{query}")["orders"]]


def notes_of(order):
    return [line["note"] for line in order["lines"]]


def new_customer(api, **more):
    return api.post("/users", {"name": "Zoé Roy"} | more)["user_id"]


def points_of(api, *user_ids):
    balances = [api.get(f"/users/{user_id}/points") for user_id in user_ids]
    return [balance["points"] - balance["missing"] for balance in balances]


def replace(api, order, former_id, user_id, **more):
    return api.on(order, "customer", "PUT", user_id=user_id, replaces=former_id, **more)


def test_each_handover_adds_its_serial_number_to_the_line(counter):
    bell, bicycles = new_item(), new_item(quantity=4) | {"note": "Blue"}
    order = counter.on(counter.place(bell, bicycles), "payment")
    bicycle = one(order["lines"][1])
    first = counter.on(order, "fulfilment", items=[bicycle | {"note": " WTU-1\t"}, bicycle | {"note": "Blue"}])
    assert (first["status"], notes_of(first)) == ("PAID", [None, "Blue, WTU-1"])
    rest = [bicycle | {"note": "WTU-12"}, bicycle | {"note": "WTU-3"}, bell | {"note": "DING9"}]
    last = counter.on(order, "fulfilment", items=rest)
    assert (last["status"], notes_of(last)) == ("FULFILLED", ["DING9", "Blue, WTU-1, WTU-12, WTU-3"])
    assert counter.on(order, verb="GET") == last
    assert notes_of(counter.on(order, "receipt", "GET")) == notes_of(last)
    for typed in ("wtu1", "WTU-12", "wtu-3", "ding9"):
        assert numbers(counter, f"search={typed}") == [order["number"]], typed


def test_a_corrected_serial_number_is_found_and_printed_but_the_invoice_stays(counter):
    sale = counter.sell(new_item() | {"note": "Kept"}, new_item() | {"note": "KX-7781"})
    invoice = f"/invoices/{counter.on(sale, 'invoices', buyer=BUYER)['number']}"
    issued = [counter.request("GET", invoice + ending).data for ending in ("", ".html")]
    for right, wrong in (("KX-7718", "KX-7781"), ("KX-7781", "KX-7718"), ("KX-7718", "KX-7781")):
        assert notes_of(counter.on(sale, verb="PATCH", line_notes=[{"line": 1, "note": right}])) == ["Kept", right]
        assert [numbers(counter, f"search={typed}") for typed in (right, wrong)] == [[sale["number"]], []]
    assert "KX-7718" in counter.request("GET", f"/orders/{sale['order_id']}/receipt.html").text
    assert [counter.request("GET", invoice + ending).data for ending in ("", ".html")] == issued


def test_an_order_that_is_over_takes_notes_and_a_reference_but_no_pickup_time(counter):
    order = counter.on(counter.place(new_item(), reference="WEB-81"), verb="DELETE")
    counter.on(order, verb="PATCH", note="Moved away", reference="WEB-18", line_notes=[{"line": 0, "note": "Red"}])
    changed = counter.on(order, verb="GET")
    assert (changed["note"], notes_of(changed)) == ("Moved away", ["Red"])
    assert [numbers(counter, f"reference={one}") for one in ("WEB-18", "WEB-81")] == [[order["number"]], []]
    assert notes_of(counter.on(order, verb="PATCH", line_notes=[{"line": 0, "note": " "}])) == [None]
    counter.on(order, verb="PATCH", pickup_at="2030-01-01T12:00:00Z", status=409)


def test_a_note_that_names_no_line_or_does_not_fit_changes_nothing(counter):
    order = counter.place(item := new_item(quantity=11))
    red = {"line": 0, "note": "Red"}
    for body, param in (
        ({"line_notes": [red, red | {"line": 1}]}, "line_notes[1].line"),
        ({"line_notes": [red, red]}, "line_notes[1].line"),
        ({"line_notes": [red | {"note": "x" * 201}]}, "line_notes[0].note"),
        ({"line_notes": [red], "clear_line_notes": True}, "line_notes"),
    ):
        assert counter.on(order, verb="PATCH", **body, status=400)["errors"][0]["param"] == param
    paid = counter.on(order, "payment")
    long_notes = [item | {"quantity": 1, "note": f"{number:0200}"} for number in range(10)]
    counter.on(order, "fulfilment", items=long_notes, status=400)
    assert counter.on(order, verb="GET") == paid


def test_points_follow_each_change_of_the_customer_and_a_return_takes_them_from_the_last(counter):
    ann, bob = new_customer(counter), new_customer(counter)
    sale = counter.sell(new_item("10.37", quantity=2), user_id=ann, till=counter.till)
    for former_id, user_id, points in (
        (ann, bob, [0, 40]),
        (ann, bob, [0, 40]),  # a repeated request
        (bob, ann, [40, 0]),
        (ann, None, [0, 0]),
    ):
        assert replace(counter, sale, former_id, user_id)["user_id"] == user_id
        assert points_of(counter, ann, bob) == points
        assert [len(numbers(counter, f"user_id={one}")) for one in (ann, bob)] == [one // 40 for one in points]
    assert counter.on(sale, "receipt", "GET")["total"] == sale["total"]
    counter.on(sale, "customer", "PUT", user_id=bob)
    counter.on(sale, "returns", items=[one(sale["lines"][0])])
    assert points_of(counter, ann, bob) == [0, 20]
    assert [change["points"] for change in counter.get(f"/users/{ann}/points/history")["changes"]] == [-40, 40, -40, 40]


def test_a_former_customer_who_has_spent_the_points_misses_them(counter):
    ann, bob, item = new_customer(counter), new_customer(counter), new_item("50.00")
    sale = counter.on(counter.sell(item), "customer", "PUT", user_id=ann)
    counter.sell(new_item("0.60", tax_class="zero"), user_id=ann, payments=[{"method": "STORE_POINTS"}])
    replace(counter, sale, ann, bob)
    assert points_of(counter, ann, bob) == [-60, 100]
    counter.request("DELETE", f"/users/{ann}")
    returned = counter.on(sale, "returns", items=[item])
    assert (returned["customer_name"], returned["entries"][-1]["amount"]) == ("Zoé Roy", sale["total"])
    assert points_of(counter, bob) == [0]


def test_an_offline_sale_takes_its_held_points_and_its_amount_to_the_new_customer(counter):
    def spenders():
        report = counter.get("/orders/reports/highest-spenders?limit=100")["highest_spenders"]
        return {one["user_id"] for one in report} & {ann, bob}

    ann, bob = new_customer(counter), new_customer(counter)
    own = counter.sell(new_item("5.00"), user_id=ann)
    made_up = counter.sell(new_item() | {"unit_price": "90.00"}, user_id=ann, sold_at=own["created_at"])
    assert spenders() == {ann}
    replace(counter, made_up, ann, bob)
    balances = [counter.get(f"/users/{user_id}/points") for user_id in (ann, bob)]
    assert [(one["points"], one["held"]) for one in balances] == [(10, 0), (0, 180)]
    assert spenders() == {ann, bob}


def test_an_unpaid_order_earns_points_only_for_the_customer_whom_it_has_at_last(counter):
    ann, bob, item = new_customer(counter), new_customer(counter), new_item("10.37")
    replaced, removed = (counter.place(item, user_id=ann) for _ in range(2))
    counter.on(replace(counter, replaced, ann, bob), "payment")
    counter.on(replace(counter, removed, ann, None), "payment")
    assert points_of(counter, ann, bob) == [0, 20]
    counter.on(removed, "customer", "PUT", user_id=bob)
    assert (points_of(counter, ann, bob), numbers(counter, f"user_id={ann}")) == ([0, 40], [])


def test_what_belongs_to_one_customer_is_not_passed_on(counter):
    ann, bob, item = new_customer(counter), new_customer(counter), new_item()
    exempt, also_exempt = (new_customer(counter, tax_exemption=reason) for reason in ("Card 1", "Card 2"))
    counter.request("PUT", f"/users/{ann}/account", {"limit": 100})
    on_account = counter.sell(item, user_id=ann, payments=[{"method": "STORE_ACCOUNT"}])
    untaxed = counter.place(item, user_id=exempt)
    for order, former_id, user_id, reason in (
        (on_account, ann, bob, "the account"),
        (untaxed, exempt, bob, "tax exemption"),
        (untaxed, exempt, None, "tax exemption"),
        (untaxed, ann, also_exempt, "does not have the customer"),
    ):
        assert reason in replace(counter, order, former_id, user_id, status=409)["detail"]
    counter.on(untaxed, "customer", "PUT", user_id=None, status=400)
    assert replace(counter, untaxed, exempt, also_exempt)["tax_exemption"] == "Card 2"


def test_a_clerk_needs_an_approval_for_prices_points_and_a_serial_number_that_has_left(app, counter):
    def needs_approval(method, url, body):
        first = ada.open(url, method=method, json=body)
        if first.status_code == 200:
            return False
        wanted = {"request": first.json["approval_request"], "staff_id": team.owner_id, "pin": PIN}
        approval = {"Approval": ada.post("/session/approvals", json=wanted).json["approval_id"]}
        assert ada.open(url, method=method, json=body, headers=approval).status_code == 200
        return True

    def needs_one_for_note(order, note):
        return needs_approval("PATCH", f"/orders/{order['order_id']}", {"line_notes": [{"line": 0, "note": note}]})

    ann, bob, item = new_customer(counter), new_customer(counter), new_item()
    plain = counter.place(item, user_id=ann)
    sale = counter.sell(item, user_id=ann, payments=[CARD])
    cheaper = counter.place(item | {"unit_price": "9.00"}, user_id=ann)
    discounted = counter.place(item, user_id=ann, discounts=[{"percent": 10, "reason": "Regular"}])
    quote_id = counter.post("/quotes", {"user_id": ann, "items": [item]})["quote_id"]
    quoted = counter.place(item, user_id=ann, quote_id=quote_id)
    try:
        team = Team(app)
        ada = team.till_of(team.add("Ada"))
        changes = ((plain, bob), (sale, bob), (cheaper, bob), (discounted, None), (quoted, bob))
        assert [
            needs_approval("PUT", f"/orders/{order['order_id']}/customer", {"user_id": user_id, "replaces": ann})
            for order, user_id in changes
        ] == [False, True, True, True, True]
        assert [needs_one_for_note(plain, note) for note in ("A1", "A2")] == [False, False]
        assert [needs_one_for_note(sale, note) for note in ("A1", "A1", "A2")] == [False, False, True]
        assert not needs_approval("PATCH", f"/orders/{sale['order_id']}", {"clear_line_notes": True})
        assert needs_one_for_note(sale, "A3")
    finally:
        reopen(app)
