"""The code on a receipt holds its whole order number."""

import random
import re
from urllib.parse import unquote

from barcode.charsets import code128

from store_manager.controllers.money.receipts import _draw_code
from store_manager.models.orders import NUMBER_DIGITS


def scan(image):
    """Read the bars of an SVG as a scanner does, with the quiet zones and the checksum."""
    modules = ["0"] * int(re.search(r'viewBox="0 0 (\d+)', image)[1])
    for start, width in re.findall(r"M(\d+) 0h(\d+)", image):
        modules[int(start) : int(start) + int(width)] = "1" * int(width)
    symbols = re.fullmatch(f"0{{10,}}(1.*){code128.STOP}110{{10,}}", "".join(modules))[1]
    start, *values, checksum = (code128.CODES.index(one) for one in re.findall(".{11}", symbols))
    assert checksum == (start + sum(place * value for place, value in enumerate(values, 1))) % 103
    text, has_pairs = "", start == 105
    for value in values:
        if value == (100 if has_pairs else 99):
            has_pairs = not has_pairs
        else:
            text += f"{value:02}" if has_pairs else chr(value + 32)
    return text


def test_a_scanner_reads_every_order_number():
    chance = random.Random(1)
    numbers = ["-".join("".join(chance.choices(NUMBER_DIGITS, k=4)) for _ in "12") for _ in range(200)]
    for number in ["99A0-AA00", "9999-9900", "1234-5678", "INV-123456", *numbers]:
        assert scan(unquote(_draw_code(number).image)) == number


def test_an_imported_number_that_fits_no_barcode_gets_a_qr_code():
    assert {_draw_code(number).shape for number in ("Été-1", "2026/000000123")} == {"square"}
