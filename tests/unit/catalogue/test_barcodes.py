"""Which barcodes a text stands for."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from store_manager.services.text.barcodes import list_codes_of_scan, read_one
from store_manager.services.text.normalization import normalize_barcode

repeatable = settings(derandomize=True, max_examples=50)


@pytest.mark.parametrize(
    ("short", "long"),
    [
        ("04252614", "042100005264"),
        ("01234531", "012300000451"),
        ("01234543", "012340000053"),
        ("01234565", "012345000065"),
    ],
)
def test_each_rule_of_upc_e_works_in_both_directions(short, long):
    assert list_codes_of_scan(short) == [short.zfill(14), long.zfill(14)]
    assert list_codes_of_scan(long)[:2] == [long.zfill(14), short.zfill(14)]


@pytest.mark.parametrize(("short", "long"), [("0-306-40615-2", "9780306406157"), ("080442957x", "9780804429573")])
def test_either_form_of_an_isbn_means_the_other_too(short, long):
    assert list_codes_of_scan(short) == [normalize_barcode(short), normalize_barcode(long)]
    assert list_codes_of_scan(long) == [normalize_barcode(long), normalize_barcode(short)]
    assert normalize_barcode(short) in list_codes_of_scan(f"{long}51299")


@pytest.mark.parametrize("scan", ["04252615", "0100042100005265", "978030640615851299", "0306406153", "9780306406158"])
def test_nothing_is_guessed_from_a_wrong_check_digit(scan):
    assert list_codes_of_scan(scan) == [normalize_barcode(scan)]


@pytest.mark.parametrize(
    "text", ["96385074\n12345670", "4006381333932-96385074", "4 006381 333931  9638 5074", "96385074 " * 3]
)
def test_several_whole_codes_are_refused(text):
    with pytest.raises(ValueError, match="one barcode"):
        read_one(text)


@pytest.mark.parametrize("text", ["4 006381 333931", "9638 5074", "1234 5678 9012 3456", "9780306406157 51299"])
def test_spaces_inside_one_code_are_allowed(text):
    assert read_one(text) == text.replace(" ", "")


@repeatable
@given(st.text("0123456789()/ -A²\x1d", max_size=40))
def test_any_scan_means_first_exactly_itself(text):
    assert list_codes_of_scan(text)[0] == normalize_barcode(text)
