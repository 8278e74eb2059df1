"""An undo takes back one action with all its batches, and its preview says what it will do."""

from uuid import uuid4

import pytest

from store_manager.services.batches import undos
from store_manager.services.stock import balances
from tests.support.shop import shops
from tests.support.shop.locations import NORTH, SOUTH
from tests.support.shop.staff import Team, reopen
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.usefixtures("database")


def send(api, kind, *lines, **head):
    return api.call("POST", f"/batches/{kind}", status=207, lines=list(lines), **head)


def found(product, units=1, **more):
    return {"sku": product.sku, "delta": units, "reason": "FOUND", **more}


def units_of(*goods):
    return [balances.get(product.product_id).on_hand for product in goods]


def listed(api, reference, **query):
    url = "&".join([f"/actions?reference={reference}", *(f"{name}={value}" for name, value in query.items())])
    return [(action["action_id"], action["undone"]) for action in api.get(url)["actions"]]


def summary_of(part):
    return [(line["name"], line["outcome"], line["problem"] and line["problem"]["code"]) for line in part["lines"]]


def preview_and_undo(api, batch):
    """Return the preview of an undo, which must foretell what the undo then does."""
    url = f"/actions/{batch['batch_id']}"
    preview = api.get(f"{url}/undo")
    assert api.get(f"{url}/undo") == preview
    assert summary_of(api.call("DELETE", url, status=207)) == summary_of(preview)
    return preview


def test_an_undo_takes_all_batches_of_one_delivery_and_none_of_another_with_its_reference(api, monkeypatch):
    monkeypatch.setattr(undos, "MAX_BATCHES", 1)
    mug, cup, pot = (shops.new_product(5, name=name) for name in ("Mug", "Cup", "Pot"))
    reference = shops.new_key()
    first = send(api, "adjustments", found(mug, 10), reference=reference)["action_id"]
    other = send(api, "adjustments", found(pot, 30), reference=reference)["action_id"]
    assert send(api, "adjustments", found(cup, 20), reference=reference, action_id=first)["action_id"] == first
    assert listed(api, reference) == [(other, None), (first, None)]

    part = api.call("DELETE", f"/actions/{first}", status=207)
    assert (summary_of(part), part["batches"], part["left"]) == ([("Cup", "changed", None)], 2, 1)
    rest = api.call("DELETE", f"/actions/{first}?cursor={part['next']}", status=207)
    assert (summary_of(rest), rest["next"]) == ([("Mug", "changed", None)], None)
    assert units_of(mug, cup, pot) == [5, 5, 35]
    assert listed(api, reference) == [(other, None), (first, "all")]


def test_a_batch_cannot_continue_an_unknown_action(api):
    mug = shops.new_product(5)
    refusal = api.call("POST", "/batches/adjustments", status=400, lines=[found(mug)], action_id=str(uuid4()))
    assert (refusal["errors"][0]["param"], units_of(mug)) == ("action_id", [5])
    assert api.call("DELETE", f"/actions/{uuid4()}", status=404)["code"] == "BATCH_NOT_FOUND"


def test_batches_without_an_action_stay_together_only_if_a_sender_has_cut_them(api, travel):
    mug, cup, pot, jar = (shops.new_product(0) for _ in range(4))
    reference = shops.new_key()
    hundred = [found(mug), *[{"sku": "no such", "delta": 1, "reason": "FOUND"}] * 99]
    with unfinished_upgrade():  # such a batch is stored as the older releases have stored it
        yesterday = send(api, "adjustments", *hundred, reference=reference)
        travel.by(days=1)
        first = send(api, "adjustments", *hundred, reference=reference)
        other_note = send(api, "adjustments", found(jar), reference=reference, note="Jar")
        rest = send(api, "adjustments", found(cup), reference=reference, action_id=first["batch_id"])
        next_delivery = send(api, "adjustments", found(pot), reference=reference)
    assert rest["action_id"] is None
    expected = [(batch["batch_id"], None) for batch in (next_delivery, other_note, first, yesterday)]
    assert listed(api, reference) == expected
    assert listed(api, reference, limit=2) == expected[:2]

    assert preview_and_undo(api, rest)["action_id"] == first["batch_id"]
    assert units_of(mug, cup, pot, jar) == [1, 0, 1, 1]


def test_the_preview_has_the_stock_of_now_and_says_which_lines_stay(api):
    sold, gone, counted = (shops.new_product(0, name=name) for name in ("Sold", "Gone", "Counted"))
    reference = shops.new_key()
    delivery = send(api, "adjustments", found(sold, 10), found(gone, 2), found(counted, 3), reference=reference)
    send(api, "adjustments", found(sold, 5), found(gone, -1, reason="DAMAGED"))
    send(api, "counts", {"sku": counted.sku, "quantity": 9})

    preview = preview_and_undo(api, delivery)
    assert [(line["from"], line["to"]) for line in preview["lines"][:1]] == [({"quantity": 15}, {"quantity": 5})]
    assert [outcome for _, outcome, _ in summary_of(preview)] == ["changed", "refused", "refused"]
    assert (units_of(sold, gone, counted), listed(api, reference)[0][1]) == ([5, 1, 9], "some")
    again = api.get(f"/actions/{delivery['action_id']}/undo")
    assert [outcome for _, outcome, _ in summary_of(again)] == ["unchanged", "refused", "refused"]


def test_the_preview_of_products_names_what_is_retired_restored_and_changed_since(api):
    repriced, edited, retired = (shops.new_product(1, name=name, price=4) for name in ("Repriced", "Edited", "Retired"))
    new = [{"sku": shops.new_key(), "name": name, "price": 3, "quantity": 6} for name in ("New", "Stocked")]
    changes = [{"sku": repriced.sku, "price": 7, "quantity": 8}, {"sku": edited.sku, "price": 7}]
    batch = send(api, "products", *new, *changes, {"sku": retired.sku, "retired": True})
    send(api, "adjustments", {"sku": new[1]["sku"], "delta": 1, "reason": "FOUND"})
    send(api, "prices", {"sku": edited.sku, "price": 9})

    preview = preview_and_undo(api, batch)
    assert summary_of(preview) == [
        ("New", "changed", None),
        ("Stocked", "refused", "CONFLICT"),
        ("Repriced", "changed", None),
        ("Edited", "refused", "VERSION_STALE"),
        ("Retired", "changed", None),
    ]
    assert [line["to"] for line in preview["lines"][::2]] == [
        None,
        {"price": "4.00", "quantity": 1},
        {"retired": False},
    ]
    assert preview["lines"][0]["from"]["quantity"] == 6


def test_the_preview_of_customers_names_those_who_stay(api):
    known = shops.new_user(name="Known")
    new = [{"name": name, "email": f"{uuid4().hex}@example.com"} for name in ("New", "Buyer", "Credited")]
    batch = send(api, "customers", new[0] | {"points": 5}, *new[1:], {"email": known.email, "phone": "5550100"})
    api.sell(*api.items(), user_id=batch["lines"][1]["user_id"])
    send(api, "customers", new[2] | {"store_credit": 5})

    assert summary_of(preview_and_undo(api, batch)) == [
        ("New", "changed", None),
        ("Buyer", "refused", "CONFLICT"),
        ("Credited", "refused", "CUSTOMER_OWES"),
        ("Known", "refused", "CONFLICT"),
    ]
    assert api.get(f"/actions/{batch['action_id']}/undo")["lines"][0]["name"] is None, "an erased name stays erased"


def test_the_preview_of_cards_sales_suppliers_and_purchases_foretells_their_undo(api):
    codes = [uuid4().hex.upper() for _ in range(2)]
    cards = send(api, "balances", *({"code": code, "balance": 50} for code in codes))
    api.sell(*api.items(), payments=[{"gift_card": codes[0]}])
    assert summary_of(preview_and_undo(api, cards)) == [(None, "refused", "CONFLICT"), (None, "changed", None)]

    kept, lost = shops.new_product(0), shops.new_product(0)
    number, used, unused = (shops.new_key() for _ in range(3))
    sold = {"sku": kept.sku, "quantity": 1, "unit_price": 2}
    sales = send(api, "history", {"number": number, "sold_at": "2024-06-26T10:59:00Z", "items": [sold]})
    assert summary_of(preview_and_undo(api, sales)) == [(number, "changed", None)]

    suppliers = send(api, "suppliers", {"supplier": used}, {"supplier": unused})
    items = [{"sku": product.sku, "quantity": 4, "received": 4, "unit_cost": 2} for product in (kept, lost)]
    orders = send(api, "purchases", *({"number": item["sku"], "supplier": used, "items": [item]} for item in items))
    send(api, "adjustments", found(lost, -1, reason="DAMAGED"))
    assert [outcome for _, outcome, _ in summary_of(preview_and_undo(api, orders))] == ["changed", "refused"]
    assert summary_of(preview_and_undo(api, suppliers)) == [(used, "refused", "CONFLICT"), (unused, "changed", None)]


@pytest.mark.usefixtures("chain")
def test_nobody_adds_to_a_colleague_s_action_or_undoes_the_half_that_they_may(app):
    mug, team = shops.new_product(0), Team(app)
    try:
        manager = team.add("Max", "manager")
        team.owner.patch(f"/staff/{manager}", json={"locations": [NORTH]})
        north = team.till_of(manager)

        def add(client, location, action_id=None):
            body = {"lines": [found(mug, location=location)], "action_id": action_id}
            return client.post("/batches/adjustments", json=body).json["action_id"]

        action_id = add(team.owner, SOUTH)
        assert add(team.owner, NORTH, action_id) == action_id
        assert add(north, NORTH, action_id) != action_id
        assert north.get(f"/actions/{action_id}/undo").status_code == 403
        assert north.delete(f"/actions/{action_id}").status_code == 403
        assert balances.get(mug.product_id, NORTH).on_hand == 2
    finally:
        reopen(app)
