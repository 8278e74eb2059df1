"""An approval covers an order or a balance as it was when the colleague entered the PIN."""

from functools import partial

import pytest

from store_manager.app import create_app
from tests.support.shop import shops
from tests.support.shop.staff import PIN, Team


class Till:
    """A clerk's device, with a manager at hand. The product costs 10.00."""

    def __init__(self, team):
        self.clerk, self.manager_id = team.till_of(team.add("Ada")), team.add("Max", "manager")
        self.owner, self.product_id = team.owner, team.product(999, price=10)

    def items(self, quantity, **more):
        return {"items": [{"product_id": self.product_id, "quantity": quantity}], **more}

    def approve(self, method, path, body, **headers):
        """Return a function that sends the request with an approval that is given now."""
        send = partial(self.clerk.open, path, method=method, json=body)
        asked = {"request": send(headers=headers).json["approval_request"], "staff_id": self.manager_id, "pin": PIN}
        approval_id = self.clerk.post("/session/approvals", json=asked).json["approval_id"]
        return partial(send, headers=headers | {"Approval": approval_id})


@pytest.fixture(scope="module")
def till(settings, database):
    return Till(Team(create_app(settings, database)))


def off(percent):
    return [{"percent": percent, "reason": "Deal"}]


def test_an_approval_for_more_units_does_not_extend_a_later_discount(till):
    url = till.approve("POST", "/orders", till.items(1, discounts=off(10)))().location
    add_units = till.approve("PUT", f"{url}/items", till.items(10))
    assert till.approve("PUT", f"{url}/items", till.items(1, discounts=off(100)))().json["total"] == "0.00"
    assert add_units().json.get("code") == "APPROVAL_INVALID"
    assert till.clerk.get(url).json["discount"] == "10.00"


def test_an_approved_refund_does_not_cover_what_was_added_to_the_order_since(till):
    url = till.clerk.post("/orders", json=till.items(1)).location
    approve = partial(till.approve, "POST", f"{url}/cancellations", {"method": "CASH"}, **{"Idempotency-Key": url})
    refund = approve()
    till.clerk.put(f"{url}/items", json=till.items(50))
    till.clerk.post(f"{url}/payment", json={"method": "CARD"})
    assert refund().json.get("code") == "APPROVAL_INVALID"
    refund = approve()
    assert [refund().json["paid_back"] for _ in range(2)] == ["500.00", "500.00"]


def test_an_approved_payout_does_not_cover_what_was_loaded_since(till):
    card = till.clerk.post("/gift-cards").json
    load = {"gift_cards": [{"code": card["code"], "amount": "5.00"}], "payments": [{"method": "CARD"}]}
    approve = partial(till.approve, "POST", f"/gift-cards/{card['card_id']}/payouts")
    till.clerk.post("/sales", json=load)
    pay_all, pay_part = approve({"method": "CASH"}), approve({"method": "CASH", "amount": "2.00"})
    till.clerk.post("/sales", json=load)
    assert pay_all().json.get("code") == "APPROVAL_INVALID"
    assert pay_part().json["amount"] == "2.00"
    assert approve({"method": "CASH"})().json["amount"] == "8.00"


def test_an_approved_void_belongs_to_the_key_of_the_clerk(till):
    card = till.clerk.post("/gift-cards").json
    load = {"gift_cards": [{"code": card["code"], "amount": "5.00"}], "payments": [{"method": "CARD"}]}
    till.clerk.post("/sales", json=load)
    void = till.approve("POST", f"/gift-cards/{card['card_id']}/voids", {}, **{"Idempotency-Key": "1001"})
    assert [void().json.get("balance") for _ in range(2)] == ["0.00", "0.00"]


def test_an_approved_write_off_belongs_to_the_key_of_the_clerk(till):
    user_id = str(shops.new_user().user_id)
    till.owner.put(f"/users/{user_id}/account", json={"limit": "1000.00"})
    till.owner.post("/sales", json=till.items(1, user_id=user_id, payments=[{"method": "STORE_ACCOUNT"}]))
    path = f"/users/{user_id}/account/write-offs"
    write_off = till.approve("POST", path, {"amount": "1.00"}, **{"Idempotency-Key": "1001"})
    assert [write_off().json.get("limit") for _ in range(2)] == ["999.00", "999.00"]


@pytest.mark.parametrize(("action", "body", "left"), [("voids", {}, "0.00"), ("code", None, "310.00")])
def test_an_approved_void_or_new_code_does_not_cover_what_was_loaded_since(till, action, body, left):
    card = till.clerk.post("/gift-cards").json
    approve = partial(till.approve, "POST", f"/gift-cards/{card['card_id']}/{action}", body)

    def load(amount):
        sale = {"gift_cards": [{"code": card["code"], "amount": amount}], "payments": [{"method": "CARD"}]}
        till.clerk.post("/sales", json=sale)

    load("10.00")
    send = approve()
    load("300.00")
    assert send().json.get("code") == "APPROVAL_INVALID"
    assert till.clerk.post("/gift-cards/lookup", json={"code": card["code"]}).json["balance"] == "310.00"
    assert approve()().json["balance"] == left
