"""A back-fill gives a number the type of its column, and never cuts off a fraction."""

from decimal import Decimal

import pytest

from store_manager.schema.fills import convert_number


@pytest.mark.parametrize(
    ("value", "cql_type", "expected"),
    [
        (85.0, "int", 85),
        ("85", "bigint", 85),
        (True, "int", 1),
        (0.1, "decimal", Decimal("0.1")),
        ("0.5", "double", 0.5),
        (85, "text", "85"),
        (True, "boolean", True),
    ],
)
def test_a_number_gets_the_type_of_its_column(value, cql_type, expected):
    assert repr(convert_number(value, cql_type)) == repr(expected)


@pytest.mark.parametrize("value", [85.5, "heavy", float("nan"), float("inf"), [85]])
def test_what_is_no_whole_number_does_not_become_one(value):
    with pytest.raises((ValueError, ArithmeticError)):
        convert_number(value, "int")
