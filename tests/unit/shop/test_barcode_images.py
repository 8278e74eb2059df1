"""A label's barcode is of the kind that scanners expect for its code."""

import re
from random import Random

import pytest

from store_manager.controllers.shop.barcode_images import draw_for_label

QUIET_ZONES = 22


@pytest.mark.parametrize(
    ("code", "modules"),
    [("4006381333931", 95), ("036000291452", 95), ("96385074", 67), ("TEA-1", 11 * 5 + 35), ("A" * 13, 11 * 13 + 35)],
)
def test_a_code_gets_the_bars_of_its_kind_between_quiet_zones(code, modules):
    picture = draw_for_label(code)
    assert f'viewBox="0 0 {modules + QUIET_ZONES} 1"' in picture
    assert '<path d="M11 0' in picture


def test_a_wrong_check_digit_is_not_corrected():
    assert draw_for_label("4006381333932") != draw_for_label("4006381333931")


@pytest.mark.parametrize("code", ["THÉ-1", "A" * 14, "1" * 25])
def test_a_code_that_bars_cannot_hold_becomes_a_square(code):
    assert re.search(r'viewBox="0 0 (\d+) \1"', draw_for_label(code))


def test_bars_are_two_or_three_whole_dots_wide_and_fit_a_roll():
    random = Random(1)
    codes = ["".join(random.choices("0123456789" * 2 + "9A-z", k=random.randint(1, 13))) for _ in range(300)]
    codes += [digit * length for digit in "19" for length in range(14, 25)]
    for code in codes:
        width_mm, modules = re.search(r'width="([\d.]+)mm".*viewBox="0 0 (\d+) 1"', draw_for_label(code)).groups()
        assert float(width_mm) * 8 / int(modules) in (2, 3), code
        assert float(width_mm) <= 51, code
