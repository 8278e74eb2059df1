"""The shop's own payment methods."""

from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.services.orders import lifecycle
from tests.support.shop.tills import TillClient, configured_shop, pick
from tests.support.upgrades import unfinished_upgrade

VOUCHER = {"method": "VOUCHER", "name": "Meal <voucher>"}


@pytest.fixture
def counter(app):
    with configured_shop("france") as till:
        yield TillClient(app, till, price="10.00")


def offer(counter, *methods, status=200):
    return counter.call("PATCH", "/shop", payment_methods=methods, status=status)


def receipt_of(counter, order):
    return counter.request("GET", f"/orders/{order['order_id']}/receipt.html").text


def test_a_renamed_or_removed_method_keeps_its_takings_and_its_receipts(counter):
    early = counter.place(*counter.items())
    assert offer(counter, VOUCHER | {"method": " voucher "})["payment_methods"] == [VOUCHER]
    counter.on(early, "payment", method="voucher", till=counter.till)
    first = counter.sell_units(2, {"method": "VOUCHER"})
    offer(counter, VOUCHER | {"name": "Lunch pass"})
    assert "Meal &lt;voucher&gt;" in receipt_of(counter, first)
    assert "Lunch pass" in receipt_of(counter, early)
    offer(counter)
    counter.take_back(first)
    counter.sell_units(1, {"method": "Unlisted"})
    shift = counter.get(counter.shift())
    assert [pick(one, "method total") for one in shift["methods"]] == [["Unlisted", "10.00"], ["VOUCHER", "20.00"]]
    assert shift["expected"] == "0.00"


def test_a_locked_till_may_take_a_listed_method(counter):
    offer(counter, VOUCHER)
    counter.items()  # its product must be counted before the time of the sale
    sale = counter.sell_units(1, {"method": "VOUCHER"}, locked=True, sold_at=clocks.system_time().isoformat())
    assert [flag["kind"] for flag in sale["flags"]] == ["LOCKED"]


@pytest.mark.parametrize("field", ["method", "name"])
def test_a_reserved_or_repeated_spelling_is_refused(counter, field):
    reserved = ("cash", " Card ", "Gift-card", "store credit", "STORE_ACCOUNT", "Espèces", "unverified points", "--")
    for spelling in (*reserved, VOUCHER[field].lower()):
        refusal = offer(counter, VOUCHER, {"method": "CHEQUE", "name": "Cheque", field: spelling}, status=400)
        assert [one["param"] for one in refusal["errors"]] == [f"payment_methods[1].{field}"], spelling


KEEPING = VOUCHER | {"keeps_excess": True}
BY_VOUCHER = {"method": "voucher", "amount": "11.50"}


def page_of(counter, path):
    return counter.request("GET", path).text


def closing_of(counter):
    shift = counter.get(counter.shift())
    return {one["method"].upper(): one["total"] for one in shift["methods"]}, *pick(shift, "excess rounding")


def journal_of(counter, order):
    lines = counter.get("/orders/reports/journal")["lines"]
    own = [one for one in lines if order["number"] in one["document"] and one["account"] == "kept_excess"]
    return [(one["debit"], one["credit"]) for one in own]


@pytest.mark.parametrize("is_offline", [False, True])
def test_a_voucher_keeps_its_excess_through_a_refund(counter, is_offline):
    assert offer(counter, KEEPING)["payment_methods"] == [KEEPING]
    counter.items()
    more = {"sold_at": clocks.system_time().isoformat()} if is_offline else {}
    sale = counter.sell_units(2, {"method": "CASH", "tendered": "10"}, BY_VOUCHER, **more)
    assert pick(sale, "paid flags") == ["20.00", []]
    assert pick(sale["entries"][1], "amount rounding tendered change") == ["10.00", "1.50", "11.50", "0.00"]
    assert pick(counter.get(f"/orders/{sale['order_id']}/receipt"), "excess rounding") == ["1.50", "0.00"]
    assert "Rounding" not in (paper := page_of(counter, f"/orders/{sale['order_id']}/receipt.html?lang=en"))
    assert "Excess, no change given" in paper
    assert closing_of(counter) == ({"CASH": "10.00", "VOUCHER": "11.50"}, "1.50", "0.00")
    counter.take_back(sale, 2, method="CASH")
    assert closing_of(counter) == ({"CASH": "-10.00", "VOUCHER": "11.50"}, "1.50", "0.00")
    assert journal_of(counter, sale) == [("0.00", "1.50")]


def test_an_offline_sale_at_another_total_refunds_what_was_charged_and_not_the_voucher(counter):
    offer(counter, KEEPING)
    counter.items()
    sale = counter.sell_units(1, BY_VOUCHER, sold_at=clocks.system_time().isoformat(), expected_total="9.00")
    assert pick(sale["entries"][0], "rounding excess") == ["1.50", "2.50"]
    assert closing_of(counter) == ({"VOUCHER": "11.50"}, "2.50", "-1.00")
    counter.take_back(sale, method="CASH")
    assert closing_of(counter) == ({"CASH": "-9.00", "VOUCHER": "11.50"}, "2.50", "0.00")


def test_a_deposit_has_no_excess_and_a_correction_moves_that_of_the_last_payment(counter):
    offer(counter, KEEPING)
    order = counter.place(*counter.items(2))
    assert counter.on(order, "payment", till=counter.till, **BY_VOUCHER)["due"] == "8.50"
    assert counter.on(order, "payment", till=counter.till, **BY_VOUCHER)["status"] == "PAID"
    assert closing_of(counter) == ({"VOUCHER": "23.00"}, "3.00", "0.00")
    counter.on(order, "payment", "PATCH", entry=2, method="CASH")
    assert closing_of(counter) == ({"CASH": "8.50", "VOUCHER": "11.50"}, "0.00", "0.00")
    counter.on(order, "payment", "PATCH", entry=2, method="voucher")
    counter.on(order, "payment", "PATCH", entry=2, method="voucher", reference="V-1")
    assert closing_of(counter) == ({"VOUCHER": "23.00"}, "3.00", "0.00")
    assert journal_of(counter, order) == [("0.00", "3.00"), ("3.00", "0.00"), ("0.00", "3.00")]


def test_a_mistyped_face_value_is_corrected_without_a_refund(counter):
    offer(counter, KEEPING)
    counter.items()
    sale = counter.sell_units(1, BY_VOUCHER | {"amount": "1150", "reference": "V-7"})
    for _ in range(2):
        corrected = counter.on(sale, "payment", "PATCH", method="voucher", face_value="11.50")
    assert [pick(one, "amount tendered reference") for one in corrected["entries"][1:]] == [
        ["-10.00", "-1150.00", None],
        ["10.00", "11.50", "V-7"],
    ]
    assert [one["excess"] for one in corrected["entries"]] == ["1140.00", "-1140.00", "1.50"]
    assert closing_of(counter) == ({"VOUCHER": "11.50"}, "1.50", "0.00")
    assert journal_of(counter, sale) == [("0.00", "1140.00"), ("1138.50", "0.00")]
    assert counter.get(f"/changes?id={sale['order_id']}")["changes"][0]["details"] == "face_value: 1150.00 → 11.50"
    counter.take_back(sale, method="CASH")
    assert closing_of(counter) == ({"CASH": "-10.00", "VOUCHER": "11.50"}, "1.50", "0.00")
    assert list(find_wrong_money(lifecycle.get(UUID(sale["order_id"])))) == []


@pytest.mark.parametrize(("face_value", "excess"), [("12.00", "2.00"), ("10.00", "0.00")])
@pytest.mark.parametrize("payment", [BY_VOUCHER, {"method": "VOUCHER"}, {"method": "CASH", "tendered": "20"}])
def test_a_corrected_face_value_comes_back_with_its_method(counter, payment, face_value, excess):
    offer(counter, KEEPING)
    counter.items()
    sale = counter.sell_units(1, payment)
    counter.on(sale, "payment", "PATCH", method="VOUCHER", face_value=face_value)
    counter.on(sale, "payment", "PATCH", method="CARD")
    totals, *others = closing_of(counter)
    assert (totals["CARD"], others) == ("10.00", ["0.00", "0.00"])
    counter.on(sale, "payment", "PATCH", method="VOUCHER")
    totals, *others = closing_of(counter)
    assert (totals["VOUCHER"], others) == (face_value, [excess, "0.00"])


def test_the_face_value_of_an_offline_sale_is_compared_with_what_the_till_charged(counter):
    offer(counter, KEEPING)
    counter.items()
    sale = counter.sell_units(1, BY_VOUCHER, sold_at=clocks.system_time().isoformat(), expected_total="9.00")
    counter.on(sale, "payment", "PATCH", method="VOUCHER", face_value="9.50")
    assert closing_of(counter) == ({"VOUCHER": "9.50"}, "0.50", "-1.00")
    counter.take_back(sale, method="CASH")
    assert closing_of(counter) == ({"CASH": "-9.00", "VOUCHER": "9.50"}, "0.50", "0.00")


def test_a_face_value_needs_a_voucher_that_covers_its_payment_and_a_finished_upgrade(counter):
    offer(counter, KEEPING)
    counter.items()
    sale = counter.take_back(counter.sell_units(1, BY_VOUCHER))
    right = {"method": "VOUCHER", "face_value": "12.00"}
    for wrong in ({"face_value": "9.99"}, {"method": "CARD"}, {"entry": 2}):
        refusal = counter.on(sale, "payment", "PATCH", status=400, **right | wrong)
        assert [one["param"] for one in refusal["errors"]] == ["face_value"]
    with unfinished_upgrade():
        assert counter.on(sale, "payment", "PATCH", status=409, **right)["code"] == "UPGRADE_UNFINISHED"


def test_another_method_pays_at_most_what_is_due(counter):
    offer(counter, VOUCHER)
    refusal = counter.sell(*counter.items(), payments=[BY_VOUCHER], status=400)
    assert [one["param"] for one in refusal["errors"]] == ["payments[0].amount"]


def test_a_corrected_payment_is_found_by_its_reference(counter):
    sale, number = counter.sell_units(), uuid4().hex
    for reference in ("mistyped", f"CH-{number}", f"CH-{number}"):
        corrected = counter.on(sale, "payment", "PATCH", method="CHEQUE", reference=reference)
    assert [one["reference"] for one in corrected["entries"]] == [None, None, "mistyped", None, f"CH-{number}"]
    assert corrected["payment_reference"] == f"CH-{number}"
    assert [one["number"] for one in counter.get(f"/orders?search=ch {number}")["orders"]] == [sale["number"]]
    assert closing_of(counter)[0] == {"CHEQUE": "10.00"}
    last, first, *_ = counter.get(f"/changes?id={sale['order_id']}")["changes"]
    assert (last["details"], first["details"].split(" → ")[1]) == ("payment_reference", "CHEQUE; payment_reference")


def owing(counter):
    """Return the id of a customer who owes 10.00, and the address of the account."""
    user_id = counter.post("/users", {"name": "Garage Roy", "email": f"{uuid4().hex}@example.com"})["user_id"]
    counter.call("PUT", f"/users/{user_id}/account", limit=50)
    counter.sell_units(1, {"method": "STORE_ACCOUNT"}, user_id=user_id)
    return user_id, f"/users/{user_id}/account"


def test_the_payment_of_a_debt_keeps_its_reference_and_finds_its_customer(counter):
    (user_id, account), number = owing(counter), uuid4().hex
    payment = counter.post(f"{account}/payments", {"amount": 4, "method": "CHEQUE", "reference": "4711"})
    path = f"{account}/payments/{payment['payment_id']}"
    assert payment["reference"] == "4711"
    assert "4711" in page_of(counter, f"{path}/receipt.html")
    counter.call("PATCH", path, method="CHEQUE", reference=f"CH-{number}")
    assert pick(counter.get(f"{account}/statement")["lines"][-1], "kind reference") == ["PAYMENT", f"CH-{number}"]
    assert number in page_of(counter, f"{account}/statement.html")
    assert [one["user_id"] for one in counter.get(f"/users?payment_reference=ch {number}")["users"]] == [user_id]
