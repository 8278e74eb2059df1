"""Searches for products and users by what people type, on the real database."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import indexes as index_rows
from store_manager.dao import words as word_rows
from store_manager.errors import RequestInvalid
from store_manager.services.catalogue import products
from store_manager.services.catalogue.selections import select
from store_manager.services.customers import users
from store_manager.services.indexes import search
from store_manager.services.privacy import erasures
from tests.support.database.statements import counted
from tests.support.shop import shops

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.services.requests.paging import Page

pytestmark = pytest.mark.usefixtures("database")


def letters(number: int = 8) -> str:
    """A word that no other test has, without digits, which would cut it into parts."""
    return shops.new_key()[:number].translate(str.maketrans("0123456789", "ghijklmnop"))


def search_products(typed: str, **options: Any) -> list[UUID]:
    return [one.product_id for one in products.find_page(search=typed, **{"cursor": None, "limit": 20} | options).items]


def all_pages(find: Callable[..., Page[Any]], **options: Any) -> list[list[Any]]:
    pages, cursor = [], None
    while True:
        page = find(cursor=cursor, **options)
        pages.append(page.items)
        cursor = page.next
        if cursor is None:
            return pages


@pytest.fixture(scope="module")
def cable(database: object) -> tuple[str, UUID]:  # noqa: ARG001 - connects the DAOs
    """A product whose words are all special, by one word that stands before each of them."""
    own = letters()
    sku = f"{own}-KB7/{own}"
    product = shops.new_product(name=f"Câble {own}cœur  USB-C, l'«{own}été»", sku=sku, category=f"Électro {own}")
    return own, product.product_id


@pytest.mark.parametrize(
    "typed",
    [
        "{0}cœur câble",
        "cable {0}coeur ",
        "  {0}COEUR   usb-c",
        "usbc {0}ete",
        "usb c {0}e\N{COMBINING ACUTE ACCENT}te\N{COMBINING ACUTE ACCENT}",
        "l'{0}été",
        "d\N{RIGHT SINGLE QUOTATION MARK}{0}été",
        '"{0}ete"',
        "{0}-kb7/{0}\r\n",
        "{0}kb7{0}",
        "kb7 cable {0}",
        "electro {0}c",
        "{0}coeur/usb",
        "ｃａｂｌｅ {0}coeur",  # noqa: RUF001 - typed with full-width letters
        "u c {0}e",
        "usb usb {0}e usb",
        "câbles {0}cœurs",
    ],
)
def test_a_product_is_found_by_what_people_type(cable: tuple[str, UUID], typed: str) -> None:
    own, product_id = cable
    assert search_products(typed.format(own)) == [product_id]


@pytest.mark.parametrize("typed", ["{0}x", "usb {0} hub", "{0}cœurz"])
def test_a_product_that_lacks_a_word_is_not_found(cable: tuple[str, UUID], typed: str) -> None:
    assert search_products(typed.format(cable[0])) == []


@pytest.mark.parametrize("typed", ["-", " '\N{HOT BEVERAGE}’ ", "\n"])  # noqa: RUF001
def test_a_search_without_letter_or_digit_is_refused(typed: str) -> None:
    for find_page in (products.find_page, users.find_page):
        with pytest.raises(RequestInvalid) as refused:
            find_page(search=typed, cursor=None, limit=5)
        assert refused.value.fields[0].param == "search"


def test_a_hundred_letters_are_searched_for() -> None:
    name = " ".join(letters(9) for _ in range(10))
    product = shops.new_product(name=name)
    assert search_products(name) == [product.product_id]
    long = letters(32) * 6
    product = shops.new_product(name=long)
    shops.new_product(name=long[:90] + "x")
    assert search_products(long[:100]) == [product.product_id]


def test_one_letter_finds_the_newest_and_a_cursor_goes_on_while_products_are_made() -> None:
    made = [shops.new_product(name="q").product_id for _ in range(5)]
    first = products.find_page(search="q", cursor=None, limit=2)
    shops.new_product(name="q")
    second = products.find_page(search="q", cursor=first.next, limit=3)
    assert [one.product_id for one in first.items + second.items] == made[::-1]


def test_the_product_whose_whole_name_is_typed_comes_first_and_once() -> None:
    own = letters()
    # A SKU with digits could have the whole word `1`.
    wanted, *others = [shops.new_product(name=f"Vase {own} {one}", sku=letters()).product_id for one in (1, 12, 13)]
    assert search_products(f"vase {own}  1 ") == [wanted, *reversed(others)]
    assert search_products(f"vase {own} 1", limit=1) == [wanted]


def test_the_product_whose_whole_sku_is_typed_comes_first_and_once() -> None:
    own = letters()
    exact = shops.new_product(sku=f"{own}1".upper())
    others = [shops.new_product(sku=f"{own}1{number}") for number in range(3)]
    newest_first = [one.product_id for one in others[::-1]]
    pages = all_pages(products.find_page, search=f" {own}1\n", limit=1)
    assert [one.product_id for page in pages for one in page] == [exact.product_id, *newest_first]
    assert all(pages[:-1])
    assert search_products(f"{own}1") == [exact.product_id, *newest_first]


def test_a_scanned_barcode_finds_its_product_with_and_without_leading_zeros() -> None:
    barcode = str(UUID(shops.new_key()).int)[:11] + "7"
    product = shops.new_product(barcode=barcode)
    for typed in (barcode, f"0{barcode}\r\n", f"{barcode[:1]} {barcode[1:6]} {barcode[6:]}", barcode[:10]):
        with counted() as used:
            assert search_products(typed) == [product.product_id], typed
        assert used.statements <= 4


def test_a_search_within_a_category_finds_only_its_products() -> None:
    own, category = letters(), f"Big toys {letters()}"
    wanted = shops.new_product(name=own, category=category)
    shops.new_product(name=own, category="Big toys")
    shops.new_product(category=category)
    assert search_products(own, selection=select({"category": category})) == [wanted.product_id]


def test_a_search_takes_a_few_statements(cable: tuple[str, UUID]) -> None:
    for typed in (
        "{0}coeur",
        "{0}coeur cable usb-c {0}ete electro",
        "u",
        "mouse pad {0}nowhere l'eau",
        "usb-c cable {0} rose",
    ):
        with counted() as used:
            search_products(typed.format(cable[0]))
        assert used.statements <= 5, typed


def test_all_readings_of_a_search_take_one_statement_and_their_products_another() -> None:
    one, other = letters(), letters()
    made = [shops.new_product(name=name).product_id for name in (f"{one} {other}", f"{one}{other}")]
    with counted() as used:
        assert search_products(f"{one} {other}") == made
    assert used.statements == 2


def test_a_frequent_term_hides_no_other_term_of_its_partition() -> None:
    kind, keys = "product", [UUID(int=number * word_rows.SHARDS) for number in range(12)]
    frequent, rare = (f"a{end}{letters()}" for end in "ab")
    rows = [row for key in keys for row in word_rows.rows_of(kind, key, clocks.now(), [frequent])]
    rows += word_rows.rows_of(kind, keys[0], clocks.now(), [rare])
    index_rows.add(rows)
    found = word_rows.read(kind, [frequent, rare], before=word_rows.NEWEST, wanted=1)
    index_rows.remove(rows)
    assert (list(found[rare].keys.values()), found[rare].until) == ([keys[0]], None)
    assert found[frequent].until == min(found[frequent].keys)


def test_words_follow_what_changes() -> None:
    old, new = letters(), letters()
    product = shops.new_product(name=old)
    products.change(product.product_id, {"name": new}, None)
    assert (search_products(old), search_products(new)) == ([], [product.product_id])
    products.change(product.product_id, {"name": old}, None)
    assert (search_products(old), search_products(new)) == ([product.product_id], [])
    products.retire(product.product_id, None)
    assert search_products(old) == []


def test_a_user_is_found_by_name_address_and_phone_number_and_forgotten_when_deleted() -> None:
    own, digits = letters(), str(int(shops.new_key()[:12], 16))[-7:]
    user = shops.new_user(name=f"Zoé {own}", email=f"{own}.doe@example.ca", phone=f"+1 (514) {digits[:3]}-{digits[3:]}")
    numbers = (f"514-{digits[:3]}-{digits[3:]}", digits, f"011 1 514 {digits}")
    for typed in (f"{own} zoe", f"{own}.doe@EXAMPLE.ca", f"doe {own}", *numbers):
        assert [one.user_id for one in users.find_users(typed, 5)] == [user.user_id], typed
    erasures.erase(user.user_id, None)
    assert users.find_users(own, 5) == []
    rows = users.INDEXED.rows_of(user)
    assert index_rows.find_missing(rows) == rows


def test_all_users_are_found_though_a_page_of_them_is_short(monkeypatch: pytest.MonkeyPatch) -> None:
    """The index has only the first 13 letters of a word, so that some of what it finds does not fit."""
    own = letters()
    oldest, _, _, newest = (shops.new_user(name=f"{own}abcde{end}z").user_id for end in "fxxf")
    monkeypatch.setattr(search, "MAX_EXAMINED", 1)
    assert [one.user_id for one in users.find_users(f"{own}abcdef", 9)] == [newest, oldest]


def test_a_page_is_empty_only_when_nothing_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    """Two words that many products have, and few have both, wherever these stand."""
    monkeypatch.setattr(search, "FIRST_COMPARED", 4)
    monkeypatch.setattr(search, "MAX_READ", 16)
    monkeypatch.setattr(search, "MAX_CHECKED", 3)
    one, other = letters(), letters()
    both = []
    for number in range(60):
        name = f"{one} {other}" if number in {3, 30, 31} else (one, other)[number % 2]
        product = shops.new_product(name=name)
        both += [product.product_id] if number in {3, 30, 31} else []
    pages = all_pages(products.find_page, search=f"{other} {one}", limit=1)
    assert [product.product_id for page in pages for product in page] == both[::-1]
    assert all(pages[:-1])
