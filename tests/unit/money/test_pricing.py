"""What holds for the arithmetic of every sale. The worked examples are in `tests/support/rules`."""

from decimal import ROUND_HALF_UP, Decimal

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from store_manager import money
from store_manager.errors import RequestInvalid
from store_manager.services.money import pricing
from store_manager.services.money.pricing import Discount, Line

QUICK = settings(max_examples=60, derandomize=True, deadline=None, database=None)
NICKEL = Decimal("0.05")
AMOUNTS = (st.integers(0, 9) | st.integers(0, 10**7)).map(lambda cents: Decimal(cents).scaleb(-2))
TAXES = st.sampled_from([{}, {"A": Decimal(5)}, {"A": Decimal(5), "B": Decimal("9.975")}, {"C": Decimal(27)}])
LINES = st.lists(
    st.builds(Line, st.integers(1, 999), AMOUNTS, TAXES, st.sampled_from([1, 1000])), min_size=1, max_size=5
)
TARGETS = st.sampled_from([None, 0])
DISCOUNTS = st.lists(
    st.builds(Discount, percent=st.integers(0, 100).map(Decimal), line=TARGETS)
    | st.builds(Discount, amount=AMOUNTS, line=TARGETS),
    max_size=3,
)


@QUICK
@given(LINES, DISCOUNTS, st.booleans())
def test_the_lines_add_up_to_the_sale(lines, discounts, included):
    priced = pricing.price(lines, discounts, currency="CAD", prices_include_tax=included)
    goods = sum(line.total for line in priced.lines) - sum(priced.discounts)
    assert (priced.total if included else priced.net) == goods
    assert all(0 <= line.discount <= line.total for line in priced.lines)
    for code, tax in priced.taxes.items():
        exact = sum(
            (one.total - one.discount) * line.taxes.get(code, 0) / (100 + included * sum(line.taxes.values()))
            for line, one in zip(lines, priced.lines, strict=True)
        )
        assert abs(tax - exact) <= Decimal("0.005")
        assert sum(line.taxes.get(code, 0) for line in priced.lines) == tax


@QUICK
@given(st.lists(st.integers(1, 9), min_size=1, max_size=8), AMOUNTS, TAXES, DISCOUNTS, st.booleans())
def test_any_sequence_of_returns_ends_at_what_was_paid(returns, unit_price, taxes, discounts, included):
    terms = {"currency": "CAD", "prices_include_tax": included}
    [line] = pricing.price([Line(sum(returns), unit_price, taxes)], discounts, **terms).lines
    refunded, cash, taxes_left = Decimal(0), 0, dict(line.taxes)
    for index, units in enumerate(returns):
        refund = pricing.refund_units(
            line.payable, line.taxes, sum(returns), before=sum(returns[:index]), now=units, **terms
        )
        assert refund.amount >= 0
        cash += pricing.cash_out(refunded, refund.amount, NICKEL)
        refunded += refund.amount
        taxes_left = {code: left - refund.taxes[code] for code, left in taxes_left.items()}
    assert refunded == line.payable
    assert not any(taxes_left.values())
    assert cash == line.payable + pricing.pay_cash(line.payable, Decimal(10**9), NICKEL).rounding


@QUICK
@given(st.integers(-(10**6), 10**6), st.sampled_from(["CAD", "JPY", "KWD"]))
def test_rounding_is_half_up_in_every_currency(count, currency):
    amount = count * money.minor_unit(currency) / 4
    assert money.round_amount(amount, currency) == amount.quantize(money.minor_unit(currency), ROUND_HALF_UP)


def test_a_discount_leaves_a_gift_card_at_its_value():
    lines = [Line(1, Decimal(50), discountable=False), Line(1, Decimal(10))]
    priced = pricing.price(lines, [Discount(amount=Decimal(15))], currency="CAD")
    assert ([line.payable for line in priced.lines], priced.discounts) == ([50, 0], [10])


def test_a_smaller_refund_has_smaller_taxes():
    whole = pricing.Refund(Decimal("114.98"), {"GST": Decimal("5.00"), "QST": Decimal("9.98")})
    assert pricing.scale_refund(whole, Decimal("57.49"), "CAD").taxes == {
        "GST": Decimal("2.50"),
        "QST": Decimal("4.99"),
    }


def test_cash_that_pays_a_part_is_not_rounded_and_must_be_whole_coins():
    assert pricing.pay_cash(Decimal("9.98"), Decimal(5), NICKEL) == (5, 0, 0)
    with pytest.raises(RequestInvalid):
        pricing.pay_cash(Decimal("9.98"), Decimal("5.01"), NICKEL)
