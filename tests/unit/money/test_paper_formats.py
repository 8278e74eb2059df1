"""Days and amounts as papers write them."""

from datetime import date
from decimal import Decimal
from hashlib import sha256

import pytest

from store_manager import money
from store_manager.controllers.money.paper_formats import Formats
from store_manager.http.html import read_texts


@pytest.mark.parametrize(
    ("currency", "amount", "english", "french"),
    [
        ("CAD", "1234.5", "$1,234.50", "1_234,50_$"),
        ("EUR", "-0.05", "\u2212€0.05", "\u22120,05_€"),
        ("EUR", "-0.00", "€0.00", "0,00_€"),
        ("GBP", "8.33330", "£8.3333", "8,3333_£"),
        ("JPY", "1.2E+6", "¥1,200,000", "1_200_000_¥"),
        ("INR", "99", "₹99.00", "99,00_₹"),
        ("SEK", "-12", "\u2212kr_12.00", "\u221212,00_kr"),
        ("TND", "1234.5", "TND_1,234.500", "1_234,500_TND"),
    ],
)
def test_an_amount_has_the_sign_and_the_decimal_places_of_its_currency(currency, amount, english, french):
    written = [Formats(language, currency, "CA").money(Decimal(amount)) for language in ("en", "fr")]
    assert written == [text.replace("_", "\N{NO-BREAK SPACE}") for text in (english, french)]


@pytest.mark.parametrize(
    ("language", "country", "first", "last"),
    [
        ("en", "US", "August 1, 2026", "December 31, 2026"),
        ("en", "IE", "1 August 2026", "31 December 2026"),
        ("fr", "CA", "1er août 2026", "31 décembre 2026"),
    ],
)
def test_a_day_has_the_form_of_the_language_in_the_shops_country(language, country, first, last):
    formats = Formats(language, "EUR", country)
    assert (formats.day(date(2026, 8, 1)), formats.day(date(2026, 12, 31))) == (first, last)


def test_issued_invoices_keep_the_sign_of_every_currency_and_the_name_of_every_month():
    amounts = [Formats("en", currency, None).money(Decimal(1)) for currency in sorted(money.CURRENCIES)]
    days = [Formats(one, "EUR", None).day(date(2026, month, 2)) for one in ("en", "fr") for month in range(1, 13)]
    assert sha256(" ".join(amounts + days).encode()).hexdigest()[:16] == "89f467ad84462b92"


@pytest.mark.parametrize("name", ["paper", "invoice", "statement", "purchase-order"])
def test_a_paper_has_the_same_sentences_in_both_languages(name):
    texts = read_texts(name)
    assert texts["en"].keys() == texts["fr"].keys()
