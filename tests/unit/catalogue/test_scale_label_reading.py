"""Properties of reading scale labels."""

from hypothesis import given
from hypothesis import strategies as st

from store_manager.services.text import scale_labels
from store_manager.services.text.barcodes import is_gtin


def with_check_digit(digits):
    return next(code for last in range(10) if is_gtin(code := f"{digits}{last}"))


@given(st.sampled_from(["FOUR", "FIVE"]), st.integers(0, 9999), st.integers(0, 3), st.integers(1, 9))
def test_a_verifier_accepts_its_value_and_notices_any_changed_digit(length, number, place, step):
    code, value = ("2100042", f"{number:04}") if length == "FOUR" else ("210004", f"{number:04}7")
    changed = f"{value[:place]}{(int(value[place]) + step) % 10}{value[place + 1 :]}"
    labels = [with_check_digit(f"{code}{scale_labels.verifier_of(value)}{one}") for one in (value, changed)]
    read = [scale_labels.read(label, f"VERIFIER_AND_{length}_DIGITS") for label in labels]
    assert read == [(code, int(value), True), (code, int(changed), False)]


@given(st.integers(1, 999_999), st.text("0123456789AB", min_size=1, max_size=20))
def test_the_digits_of_a_batch_number_are_never_taken_for_a_weight(grams, batch):
    start = f"010950110153000310{batch}"
    assert scale_labels.read_gs1_quantity(f"{start}3103{grams:06}", "g") is None
    assert scale_labels.read_gs1_quantity(f"{start}\x1d3103{grams:06}", "g") == grams
