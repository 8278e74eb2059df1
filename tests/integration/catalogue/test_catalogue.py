"""Products and their unique values on the real database, crashes between claim and write included."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from decimal import Decimal
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import claims as claim_rows
from store_manager.dao import indexes as index_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import products as product_rows
from store_manager.dao import shared_writes
from store_manager.database.statements import run_batch
from store_manager.errors import (
    BarcodeTaken,
    ProductNotFound,
    RequestInvalid,
    SkuTaken,
    VersionStale,
)
from store_manager.models import Product
from store_manager.models.claims import BARCODE, SKU
from store_manager.services.catalogue import products
from store_manager.services.catalogue.selections import select
from store_manager.services.requests import paging
from store_manager.services.text import normalization
from store_manager.services.unique_values import claims
from tests.support.crashes import CrashError, crash, crash_in
from tests.support.database.statements import counted
from tests.support.races import follow_once
from tests.support.shop import shops
from tests.support.shop.typed_skus import claim_as_typed, new_product_of_first_release

if TYPE_CHECKING:
    from store_manager.database.connections import Database

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("database")]


FIRST_DAY = datetime(2026, 1, 1, tzinfo=UTC).replace(tzinfo=None)


def list_ids_in(category: str) -> list[UUID]:
    page = products.find_page(limit=5, cursor=None, selection=select({"category": category}))
    return [product.product_id for product in page.items]


def test_a_product_is_read_as_it_was_written() -> None:
    product = shops.new_product(price=Decimal("0.10"), category="toys", description="Été — 夏")
    read = products.get(product.product_id)
    assert (read.price, read.category, read.description, read.currency) == (Decimal("0.10"), "toys", "Été — 夏", "CAD")


def test_of_many_who_want_one_sku_one_gets_it() -> None:
    sku = shops.new_key()
    outcomes = shops.at_once(10, lambda _: shops.new_product(sku=sku))
    assert sorted(type(outcome).__name__ for outcome in outcomes) == ["Product"] + ["SkuTaken"] * 9
    [found] = products.find_page(limit=5, cursor=None, sku=sku).items
    assert found.product_id in {getattr(outcome, "product_id", None) for outcome in outcomes}


def test_a_crash_before_the_claim_leaves_nothing_to_see(monkeypatch: pytest.MonkeyPatch) -> None:
    sku = shops.new_key()
    written: list[Product] = []
    with monkeypatch.context() as planted:
        insert = product_rows.insert

        def note_and_insert(product: Product) -> bool:
            written.append(product)
            return insert(product)

        planted.setattr(product_rows, "insert", note_and_insert)
        planted.setattr(claims, "acquire", crash)
        with pytest.raises(CrashError):
            shops.new_product(sku=sku)
    with pytest.raises(ProductNotFound):
        products.get(written[0].product_id)
    assert shops.new_product(sku=sku).sku == sku


def test_a_crash_after_the_claim_is_finished_by_whoever_meets_it() -> None:
    for meet in ("read", "claim"):
        sku = shops.new_key()
        with crash_in(index_rows, "add"):
            shops.new_product(sku=sku)
        claim = claim_rows.find(SKU, sku.upper())
        assert claim is not None
        if meet == "claim":
            with pytest.raises(SkuTaken):
                shops.new_product(sku=sku)
        assert products.get(claim.holder_id).sku == sku
        listed = products.find_page(limit=100, cursor=None).items
        assert claim.holder_id in {product.product_id for product in listed}


def test_a_retired_product_is_hidden_and_its_sku_may_be_claimed_again(monkeypatch: pytest.MonkeyPatch) -> None:
    for clean in (True, False):  # and also when the process dies before the claim is given up
        product = shops.new_product()
        with monkeypatch.context() as planted:
            if clean:
                products.retire(product.product_id, None)
            else:
                planted.setattr(index_rows, "remove", crash)
                with pytest.raises(CrashError):
                    products.retire(product.product_id, None)
        with pytest.raises(ProductNotFound):
            products.get(product.product_id)
        assert shops.new_product(sku=product.sku).product_id != product.product_id


def test_a_change_keeps_what_it_does_not_name_and_clears_what_it_sets_to_null() -> None:
    product = shops.new_product(category="toys", description="old")
    changed = products.change(product.product_id, {"description": None, "name": "New"}, product.version)
    assert (changed.name, changed.description, changed.category) == ("New", None, "toys")
    with pytest.raises(VersionStale):
        products.change(product.product_id, {"name": "Newer"}, product.version)


def test_changes_at_once_are_all_made_or_told_stale() -> None:
    product = shops.new_product()
    changed = shops.at_once(8, lambda number: products.change(product.product_id, {"name": f"n{number}"}, None))
    assert all(isinstance(one, Product) for one in changed)
    assert products.get(product.product_id).version == product.version + 8


def test_products_are_listed_newest_first_and_a_cursor_goes_on() -> None:
    category = shops.new_key()
    made = [shops.new_product(category=category).product_id for _ in range(7)]
    seen, cursor = [], None
    while True:
        page = products.find_page(limit=3, cursor=cursor, selection=select({"category": category}))
        seen += [product.product_id for product in page.items]
        if page.next is None:
            break
        cursor = page.next
    assert seen == made[::-1]


@pytest.fixture(scope="module")
def full_days(database: Database) -> tuple[str, list[UUID]]:
    """A category that has something in every shard of three days: its name, and the keys, oldest first."""
    assert database.session is not None  # the keyspace has its tables
    table, scope = listing_rows.FACETS, shops.new_key()
    keys = [UUID(int=number) for number in range(3 * table.shards)]
    for key in keys:
        index_rows.add([table.row(scope, key, FIRST_DAY + timedelta(days=key.int // table.shards, hours=key.int))])
    return scope, keys


@pytest.mark.parametrize("oldest_first", [False, True])
@pytest.mark.parametrize("limit", [1, 3, 8, 100])
def test_pages_of_any_size_go_on_over_days_that_have_every_shard(
    full_days: tuple[str, list[UUID]], limit: int, *, oldest_first: bool
) -> None:
    table, (scope, keys) = listing_rows.FACETS, full_days
    seen, start = [], {}
    for _ in range(2 * len(keys)):
        walk = listing_rows.walk(table, scope, **start, limit=limit, oldest_first=oldest_first)
        assert len(walk.entries) <= limit
        seen += [entry.key for entry in walk.entries]
        if walk.next is None:
            break
        start = {"after" if oldest_first else "before": walk.next}
    assert seen == (keys if oldest_first else keys[::-1])


def test_a_product_moves_between_categories() -> None:
    old, new = shops.new_key(), shops.new_key()
    product = shops.new_product(category=old)
    products.change(product.product_id, {"category": new}, None)
    assert list_ids_in(old) == []
    assert list_ids_in(new) == [product.product_id]


def test_a_product_that_came_back_to_its_category_is_listed_however_late_it_was_taken_off(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    old, new = shops.new_key(), shops.new_key()
    product = shops.new_product(category=old)
    remove = index_rows.remove

    def come_back_first(*args: Any, **options: Any) -> None:
        if args[0][0].table is listing_rows.FACETS:
            monkeypatch.setattr(index_rows, "remove", remove)
            products.change(product.product_id, {"category": old}, None)
        remove(*args, **options)

    monkeypatch.setattr(index_rows, "remove", come_back_first)
    products.change(product.product_id, {"category": new}, None)
    assert list_ids_in(old) == [product.product_id]


def test_a_product_that_a_clock_ahead_took_off_its_category_is_listed_when_it_comes_back(
    database: Database, monkeypatch: pytest.MonkeyPatch, travel
) -> None:
    old, new = shops.new_key(), shops.new_key()
    product = shops.new_product(category=old)
    with monkeypatch.context() as ahead, travel.by(minutes=1):
        cluster = database.raw.cluster
        stamp = cluster.timestamp_generator
        ahead.setattr(cluster, "timestamp_generator", lambda: stamp() + 60_000_000)
        products.change(product.product_id, {"category": new}, None)
    products.change(product.product_id, {"category": old}, None)
    assert list_ids_in(old) == [product.product_id]
    assert list_ids_in(new) == []


def test_who_creates_a_product_that_others_have_finished_is_not_told_that_its_sku_was_taken(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    first = shops.new_product()

    def go_and_let_a_late_claim_be_met(kind: str, sku: str, product_id: UUID, _: object) -> None:
        products.retire(first.product_id, None)
        assert claim_rows.acquire(kind, sku, product_id, uuid4())
        with pytest.raises(SkuTaken):
            shops.new_product(sku=sku)

    follow_once(monkeypatch, claims, "acquire", go_and_let_a_late_claim_be_met)
    product = shops.new_product(sku=first.sku)
    assert products.get(product.product_id).sku == first.sku


def test_a_search_looks_at_names_and_skus_without_regard_to_case() -> None:
    word = shops.new_key()
    product = shops.new_product(name=f"Big {word.upper()} thing")
    assert [one.product_id for one in products.find_page(limit=5, cursor=None, search=word).items] == [
        product.product_id
    ]


def test_filters_that_no_table_serves_together_are_refused() -> None:
    with pytest.raises(RequestInvalid):
        products.find_page(limit=5, cursor=None, sku="x", selection=select({"category": "y"}))


def test_of_many_who_want_one_barcode_one_gets_it_and_the_others_leave_nothing_behind() -> None:
    barcode, skus = new_barcode(), [shops.new_key() for _ in range(8)]
    outcomes = shops.at_once(8, lambda number: shops.new_product(sku=skus[number], barcode=barcode))
    assert sorted(type(outcome).__name__ for outcome in outcomes) == ["BarcodeTaken"] * 7 + ["Product"]
    [found] = products.find_page(limit=5, cursor=None, barcode=barcode).items
    assert all(shops.new_product(sku=sku).sku == sku for sku in skus if sku != found.sku)


def test_a_barcode_is_set_changed_and_cleared_and_free_again_each_time() -> None:
    product, first, second = shops.new_product(), new_barcode(), new_barcode()
    for barcode, free in ((first, None), (second, first), (None, second)):
        changed = products.change(product.product_id, {"barcode": barcode, "name": f"With {barcode}"}, None)
        assert (changed.barcode, changed.name) == (barcode, f"With {barcode}")
        if free is not None:
            assert claim_rows.find(BARCODE, normalization.normalize_barcode(free)) is None
            shops.new_product(barcode=free)


def test_a_product_that_died_between_its_claims_is_completed_by_whoever_wants_one_of_its_values(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    barcode, sku = new_barcode(), shops.new_key()
    with monkeypatch.context() as planted:
        follow_once(planted, claims, "acquire", crash)
        with pytest.raises(CrashError):
            shops.new_product(sku=sku, barcode=barcode)
    with pytest.raises(BarcodeTaken) as refused:
        shops.new_product(barcode=barcode)
    assert products.get(UUID(refused.value.details["product_id"])).sku == sku


def test_a_product_whose_barcode_is_free_but_not_its_sku_gives_the_barcode_back() -> None:
    barcode, sku = new_barcode(), shops.new_product().sku
    with pytest.raises(SkuTaken):
        shops.new_product(sku=sku, barcode=barcode)
    assert claim_rows.find(BARCODE, normalization.normalize_barcode(barcode)) is None


def test_a_new_product_claims_only_the_normalized_form_of_its_sku() -> None:
    product = shops.new_product(sku=f"mouse {shops.new_key()}")
    assert list(claim_rows.find_many(SKU, [product.sku, product.sku.upper()])) == [product.sku.upper()]


def test_a_claim_as_typed_is_released_with_its_sku() -> None:
    renamed, respelled, retired = made = [shops.new_product(sku=f"mouse {shops.new_key()}") for _ in range(3)]
    for product in made:
        claim_as_typed(product)
    products.change(renamed.product_id, {"sku": shops.new_key()}, None)
    products.change(respelled.product_id, {"sku": respelled.sku.upper()}, None)
    products.retire(retired.product_id, None)
    assert claim_rows.find_many(SKU, [product.sku for product in made]) == {}
    assert [one.product_id for one in find_by_sku(respelled.sku)] == [respelled.product_id]


def test_twins_never_get_the_very_same_sku_and_stay_findable_when_they_are_spelled_anew() -> None:
    first = new_product_of_first_release(f"mouse {shops.new_key()}")
    second = shops.new_product(sku=first.sku.upper())
    for product, other in ((first, second), (second, first)):
        with pytest.raises(SkuTaken):
            products.change(product.product_id, {"sku": other.sku}, None)
    products.retire(second.product_id, None)
    products.change(first.product_id, {"sku": first.sku.title()}, None)
    assert [one.product_id for one in find_by_sku(second.sku)] == [first.product_id]


def test_a_product_with_only_the_claim_as_typed_is_found_by_its_sku_and_keeps_it() -> None:
    sku = f"mouse {shops.new_key()}"
    old = new_product_of_first_release(sku)
    assert [one.product_id for one in find_by_sku(f"{sku}\n")] == [old.product_id]
    with pytest.raises(SkuTaken):
        shops.new_product(sku=sku)


def test_products_that_an_older_release_told_apart_by_letter_case_are_both_found_changed_and_retired() -> None:
    sku = f"Mouse {shops.new_key()}"
    first = new_product_of_first_release(sku)
    second = shops.new_product(sku=sku.upper())
    assert {one.product_id for one in find_by_sku(sku)} == {first.product_id, second.product_id}
    for product in (first, second):
        assert products.change(product.product_id, {"name": "New"}, None).name == "New"
        assert find_by_sku(product.sku)[0].product_id == product.product_id
        products.retire(product.product_id, None)
    assert find_by_sku(sku) == []


def find_by_sku(sku: str) -> list[Product]:
    return products.find_page(limit=5, cursor=None, sku=sku).items


def new_barcode() -> str:
    return str(uuid4().int)[:13]


def test_a_claim_is_held_by_whoever_it_names() -> None:
    value, first, second = shops.new_key(), uuid4(), uuid4()
    assert claims.acquire(SKU, value, first, lambda _: True) == first
    assert claims.acquire(SKU, value, second, lambda _: True) == first
    assert claims.acquire(SKU, value, second, lambda _: False) == second


def test_a_listing_whose_rows_are_all_gone_is_read_to_its_end_by_few_statements() -> None:
    scope, first = shops.new_key().upper(), datetime(2020, 1, 1, tzinfo=UTC)
    days = [(first + timedelta(days=number)).date() for number in range(700)]
    run_batch(listing_rows.FACETS.announce.part(scope=scope, day=day, shard=0) for day in days)
    with counted() as used:
        page = products.find_page(limit=5, cursor=None, selection=select({"category": scope}))
    assert (page.items, page.next) == ([], None)
    assert used.statements < 100


def test_a_page_is_empty_only_when_nothing_is_left() -> None:
    """However few match, and however short the page is."""
    table, scope = listing_rows.FACETS, shops.new_key()
    keys = [UUID(int=number) for number in range(120)]
    index_rows.add([table.row(scope, key, FIRST_DAY) for key in keys])
    for wanted in ({keys[0]}, set()):
        with counted() as used:
            page = paging.read_page(
                partial(listing_rows.walk, table, scope),
                lambda found: {key: key for key in found},
                cursor=None,
                limit=1,
                keep=wanted.__contains__,
            )
        assert (set(page.items), page.next) == (wanted, None)
        assert used.statements <= 10


def test_days_without_products_are_not_asked() -> None:
    """A sparse listing is read through its directory: years without rows cost nothing."""
    scope = shops.new_key()
    for year in (2001, 2013, 2026):
        index_rows.add([listing_rows.FACETS.row(scope, uuid4(), datetime(year, 5, 5, tzinfo=UTC).replace(tzinfo=None))])
    with counted() as stats:
        found = listing_rows.walk(listing_rows.FACETS, scope, limit=10)
    assert len(found.entries) == 3
    assert stats.statements == 2, "the directory, and the three days"


def test_a_bucket_is_announced_in_each_keyspace_that_this_process_uses(
    database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    """What one keyspace's directory knows, another's does not."""
    row = listing_rows.FACETS.row(shops.new_key(), uuid4(), clocks.now())
    sent: list[Any] = []
    monkeypatch.setattr(index_rows, "run_batch", sent.extend)
    monkeypatch.setattr(shared_writes, "run_batch", sent.extend)
    for keyspace in (database.session.keyspace, "another"):
        monkeypatch.setattr(database.session, "keyspace", keyspace)
        for _ in range(2):
            index_rows.add([row])
    assert [query for query, _ in sent].count(listing_rows.FACETS.announce) == 2
