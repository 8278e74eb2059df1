"""Files of gift cards, and of customers with store credit."""

import pytest

from tests.support.spreadsheets import read, refusal_of, store_of, values_of, wrong_of

CODE = "KQ7M-2XWP-93TD"


@pytest.mark.parametrize(
    "content",
    [
        f"Gift card number,Name,Balance¶{CODE},Ann Example,$20.00",
        f"Gift Card Code,Recipient Email,Initial Balance,Current Balance¶{CODE},ann@example.com,50.00,20.00",
        f"Code,Original,Balance,Expiry¶{CODE},50.00,20.00,",
        f"Card Number,Remaining balance,Status¶{CODE},20.00,Active",
        f"Carte cadeau;Solde¶{CODE};20,00",
        f"Voucher code,Amount¶{CODE},20.00",
    ],
)
def test_a_gift_card_comes_with_what_is_left_on_it(content):
    assert values_of(content) == [{"code": CODE, "balance": "20.00"}]


def test_cards_that_are_spent_disabled_or_expired_are_skipped():
    content = (
        "Gift card number,Balance,Status,Expires on¶A1,0.00,,¶A2,5.00,Disabled,¶A3,5.00,,2001-01-31¶"
        "A4,5.00,Active,2999-01-31¶A5,5.00,Voided,"
    )
    with read(content) as sheet:
        assert [one.reason for one in sheet.skipped] == ["no_balance", "card_ended", "card_ended", "card_ended"]
        assert [line.values["code"] for line in sheet.lines] == ["A4"]
        assert [word in " ".join(sheet.notes()) for word in ("do not expire", "short enough to guess")] == [True, True]


def test_all_rows_with_colliding_codes_are_refused_without_showing_the_code():
    with read("Gift card number,Balance¶GO-7001,5.00¶7002,6.00¶g0 7001,7.00") as sheet:
        assert [line.refused for line in sheet.lines] == [True, False, True]
        assert "7001" not in str([line.wrong for line in sheet.lines])


@pytest.mark.parametrize(
    ("row", "wrong"),
    [
        ("**** 1234,5.00,", ("A2", "masked_code")),
        ("XXXX-XXXX-1234,5.00,", ("A2", "masked_code")),
        ("7.78332E+15,5.00,", ("A2", "shortened")),
        ("7001,-5.00,", ("B2", "negative_balance")),
        ("7001,,", ("B2", "missing")),
        ("7001,5.00,EUR", ("B2", "other_currency")),
    ],
)
def test_a_card_that_could_not_be_used_as_it_was_is_reported(row, wrong):
    assert wrong_of(f"Gift card number,Balance,Currency¶{row}") == [wrong]


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ("Id,Last Characters,Customer Name,Email,Current Balance¶1,a1b2,Ann,ann@example.com,5.00", "no_card_codes"),
        ("Code,Name,Balance¶7001,Ann,5.00", "unclear_kind"),
        ("Name,Balance¶Ann,$5.00", "unclear_kind"),
        ("Card number,Name,Email,Balance¶7001,Ann,ann@example.com,5.00", "unclear_kind"),
        ("Gift card number,Name,Amount,Amount used¶7001,Ann,50.00,30.00", "column_missing"),
    ],
)
def test_a_balance_in_doubt_is_asked_about(content, reason):
    assert refusal_of(content) == reason


def test_the_user_says_that_codes_are_those_of_gift_cards():
    assert values_of("Code,Name,Balance¶7001,Ann,5.00", kind="gift_cards") == [{"code": "7001", "balance": "5.00"}]


def test_a_balance_of_stock_is_no_money():
    with read("SKU,Name,Price,Balance¶A1,Mug,9.00,4") as sheet:
        assert sheet.kind.name == "products"


@pytest.mark.parametrize("header", ["Store credit", "Avoir"])
def test_the_balance_of_a_customer_is_store_credit(header):
    content = f"Customer Name,Email,{header}¶Ann,ann@example.com,20.00¶Bo,bo@example.com,0¶Cy,cy@example.com,-4.00"
    assert [one.get("store_credit") for one in values_of(content)] == ["20.00", None, None]
    with read(content) as sheet:
        assert "negative balance is not imported" in sheet.notes()[-1]


def test_a_customer_comes_without_a_balance_that_can_not_come_in_and_a_note_says_so():
    target = store_of(may=lambda name: name != "batch_balances")
    with read("Customer Name,Email,Balance,Town¶Ann,ann@example.com,20.00,500", target) as sheet:
        assert [line.values for line in sheet.lines] == [{"name": "Ann", "email": "ann@example.com"}]
        assert "Only an owner" in " ".join(sheet.notes())


@pytest.mark.parametrize(
    "content",
    [
        "First Name,Last Name,Email,Store credit¶Ann,Example,ann@example.com,20.00¶Total,,,20.00",
        "Gift card number,Balance¶7001,20.00¶TOTAL,20.00",
        "Date,Receipt number,Item,Quantity,Net sales¶2026-03-02,1-1,Mug,2,18.00¶Total,,,2,18.00",
    ],
)
def test_a_row_of_sums_brings_in_no_money(content):
    with read(content) as sheet:
        assert (sheet.lines.count, [one.reason for one in sheet.skipped]) == (1, ["total"])


@pytest.mark.parametrize(
    "content",
    [
        "Name,Email,Debt¶Ann,ann@example.com,$80.50",
        "Name,Email,Amount owed,Orders¶Ann,ann@example.com,80.50,500",
        "Nom;Courriel;Dette¶Ann;ann@example.com;80,50",
    ],
)
def test_a_customer_comes_with_a_debt(content):
    assert values_of(content) == [{"name": "Ann", "email": "ann@example.com", "debt": "80.50"}]
