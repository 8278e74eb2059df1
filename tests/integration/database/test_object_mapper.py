"""The Models do what cqlengine's manual says, on the store's connection and in `store-manager shell`."""

import os
import pty
import subprocess
import sys
from datetime import date
from decimal import Decimal
from pathlib import Path
from uuid import uuid4

import pytest
from cassandra import ConsistencyLevel
from cassandra.cqlengine import ValidationError, columns
from cassandra.cqlengine.query import BatchQuery, LWTException

from store_manager.dao import scans as scanned_rows
from store_manager.database.context import deadline
from store_manager.database.queries import param, prepare
from store_manager.database.statements import Statement
from store_manager.errors import DatabaseUnavailable, RequestInvalid
from store_manager.http.representations import given_field
from store_manager.models import Product, Stock, StockMovement
from store_manager.models.base import StoreModel, WriteRefused
from store_manager.models.orders import OrderStatus
from store_manager.services.catalogue import products
from store_manager.settings import to_environment
from tests.support.database.schemas import drop_tables, make_table
from tests.support.shop import shops
from tests.support.shop.sale_items import new_item

pytestmark = pytest.mark.quick

SHELL = [sys.executable, str(Path(sys.executable).with_name("store-manager")), "shell"]


class GuestNote(StoreModel):
    book_id = columns.UUID(partition_key=True, default=uuid4)
    page = columns.Integer(primary_key=True, default=1)
    text = columns.Text(max_length=60, db_field="body")
    stars = columns.Integer(default=3)
    tip = columns.Decimal()
    day = columns.Date()
    tags = columns.Set(columns.Text)
    replies = columns.List(columns.Text)
    votes = columns.Map(columns.Text, columns.Integer)


@pytest.fixture(scope="module", autouse=True)
def _table(database):
    make_table(database, GuestNote)
    yield
    drop_tables(database, GuestNote)


def stored(note):
    return GuestNote.get(book_id=note.book_id, page=note.page)


def test_the_member_of_an_enum_is_stored_as_its_text():
    paid = OrderStatus.PAID
    note = GuestNote.create(text=paid, tags={paid}, replies=[paid], votes={paid: 1})
    GuestNote.objects(book_id=note.book_id, page=note.page).iff(text=paid).update(text=OrderStatus.FULFILLED)
    found = stored(note)
    assert (found.text, found.tags, found.replies, found.votes) == ("FULFILLED", {"PAID"}, ["PAID"], {"PAID": 1})


def test_the_audit_scans_a_column_that_is_stored_under_another_name():
    GuestNote.create(text="renamed")
    assert "renamed" in [note.text for page in scanned_rows.scan_table(GuestNote) for note in page.items]


def test_a_plain_model_is_created_with_its_defaults_changed_and_deleted():
    note = GuestNote.create(text="l'été 100% %(0)s IF {keyspace}", day=date(2026, 2, 28), tags={"a"}, votes={"a": 1})
    assert stored(note) == note
    assert (note.page, note.stars, note.replies) == (1, 3, [])

    note.text = None
    note.tags.add("b")
    note.replies.append("thanks")
    note.votes = {"b": 2}
    note.save().save()
    assert stored(note) == note
    assert list(vars(note)) == list(GuestNote._columns)

    note.update(stars="5")
    GuestNote.objects(book_id=note.book_id, page=1).update(replies__append=["again"])
    assert (stored(note).stars, stored(note).replies) == (5, ["thanks", "again"])

    note.delete()
    with pytest.raises(GuestNote.DoesNotExist):
        stored(note)


@pytest.mark.parametrize("tip", ["29.90", "12345678901234567890.01", "-0.10"])
def test_a_decimal_keeps_all_its_digits(tip):
    assert str(stored(GuestNote.create(tip=Decimal(tip))).tip) == tip


def test_a_write_changes_only_the_columns_that_were_set():
    note = GuestNote.create(text="first", stars=1, tip=1)
    mine, yours = stored(note), stored(note)
    mine.text, yours.stars = "second", 5
    mine.save()
    yours.save()
    GuestNote(book_id=note.book_id, page=1).update(tip=None)
    assert stored(note) == note.replace(text="second", stars=5, tip=None)


def test_a_row_of_a_prepared_query_is_changed_like_any_other():
    note = GuestNote.create(text="first", stars=1)
    mine = prepare(GuestNote.objects.filter(book_id=param()), at_start=False).one(book_id=note.book_id)
    mine.update(text="second")
    assert stored(note) == note.replace(text="second")


@pytest.mark.parametrize("values", [{"text": "x" * 61}, {"stars": "many"}, {"colour": "red"}])
def test_an_invalid_row_is_not_written(values):
    book_id = uuid4()
    with pytest.raises(ValidationError, match=next(iter(values))):
        GuestNote.create(book_id=book_id, **values)
    assert GuestNote.objects(book_id=book_id).count() == 0


def test_conditions_and_expiry_apply(database):
    note = GuestNote.if_not_exists().ttl(600).create()
    ttl = Statement("SELECT TTL(stars) AS ttl FROM {keyspace}.guest_note WHERE book_id = ?")
    assert 0 < database.session.execute(ttl, [note.book_id]).one()["ttl"] <= 600
    with pytest.raises(LWTException):
        GuestNote.if_not_exists().create(book_id=note.book_id, stars=1)
    with pytest.raises(LWTException):
        stored(note).iff(stars=1).update(stars=2)
    stored(note).iff(stars=3).update(stars=4)
    assert stored(note).stars == 4


def test_rows_of_a_batch_are_filtered_ordered_counted_and_deleted():
    book = GuestNote.objects(book_id=(book_id := uuid4()))
    with BatchQuery() as batch:
        for page in range(5):
            GuestNote.batch(batch).create(book_id=book_id, page=page)
    assert (book.count(), book.filter(GuestNote.page > 2).count()) == (5, 2)
    assert [note.page for note in book.order_by("-page").fetch_size(2).limit(3)] == [4, 3, 2]
    assert list(book.filter(page__in=[1, 9]).values_list("page", flat=True)) == [1]
    book.delete()
    assert book.all().first() is None


def test_only_harmless_queries_may_be_sent_twice(database, monkeypatch):
    sent, send = [], database.raw.execute_async
    note = GuestNote.objects(book_id=uuid4(), page=1)

    def record(query, **options):
        if "guest_note" in str(query):
            sent.append(query.is_idempotent)
        return send(query, **options)

    monkeypatch.setattr(database.raw, "execute_async", record)
    note.first()
    note.update(stars=1)
    note.update(replies__append=["a"])
    note.update(replies__prepend=["a"])
    note.if_exists().delete()
    assert sent == [True, True, False, False, False]


def test_a_query_keeps_to_the_deadline_and_to_its_timeout():
    with deadline(0), pytest.raises(DatabaseUnavailable):
        GuestNote.objects.first()
    with pytest.raises(DatabaseUnavailable):
        GuestNote.objects.timeout(0).first()


def test_the_models_of_the_store_read_what_the_services_wrote():
    product = shops.new_product(quantity=7)
    key = {"product_id": product.product_id}
    assert Product.objects.consistency(ConsistencyLevel.SERIAL).get(**key).sku == product.sku
    assert product.sku in {one.sku for one in Product.objects.all()}
    assert Stock.get(**key).on_hand == 7
    assert [one.delta for one in StockMovement.filter(**key)] == [7]
    assert None not in {one.version for one in Stock.objects.limit(20)}


def test_a_table_of_conditional_writes_refuses_each_direct_write_and_names_its_service():
    query = Product.objects(product_id=shops.new_product().product_id)
    product = query.get()
    for write in (
        lambda: Product.create(**vars(product)),
        lambda: product.update(name="Other"),
        lambda: query.update(name="Other"),
        lambda: query.batch(BatchQuery()).delete(),
        product.save,
        product.delete,
        query.delete,
    ):
        with pytest.raises(WriteRefused, match=r"Call store_manager\.services\.catalogue\.products"):
            write()
    assert query.all().get() == product


def run_shell(settings, **source):
    environment = os.environ | to_environment(settings)
    return subprocess.run(SHELL, env=environment, capture_output=True, text=True, check=False, timeout=120, **source)


@pytest.mark.slow
def test_the_shell_runs_a_script_until_its_first_error(settings):
    product = shops.new_product(name="Crème")
    script = f"\ufeffone = Product.get(product_id='{product.product_id}')\nprint(one.name)\none.delete()\nprint('on')"
    ran = run_shell(settings, input=script)
    assert (ran.returncode, ran.stdout) == (1, "Crème\n")
    assert '"<stdin>", line 3' in ran.stderr
    assert "services.catalogue.products" in ran.stderr


@pytest.mark.slow
def test_the_shell_reads_products_stocks_and_orders(settings, api):
    first, second = new_item("2.50"), new_item()
    order_id, product_id = api.place(first, second)["order_id"], first["product_id"]
    script = (
        f"print(Product.objects.get(product_id='{product_id}').price)\n"
        f"print(Stock.objects.get(product_id='{product_id}').reserved)\n"
        f"print([row.status for row in Order.objects.filter(order_id='{order_id}')], Order is OrderRow)"
    )
    ran = run_shell(settings, input=script)
    assert ran.stdout.splitlines() == ["2.50", "1", "['CONFIRMED', 'CONFIRMED'] True"], ran.stderr


@pytest.mark.parametrize("price", ["-1.00", "1.234"])
@pytest.mark.usefixtures("database")
def test_the_service_that_the_shell_names_refuses_a_wrong_price(price):
    product = shops.new_product()
    with pytest.raises(RequestInvalid, match="price"):
        products.change(product.product_id, {"price": Decimal(price)}, None)
    assert products.get(product.product_id).price == product.price


@pytest.mark.slow
def test_on_a_terminal_the_shell_shows_values_and_goes_on_after_an_error(settings):
    product = shops.new_product()
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, f"1 / 0\nProduct.get(product_id='{product.product_id}').sku\nexit()\n".encode())
        ran = run_shell(settings, stdin=terminal)
    finally:
        os.close(keyboard)
        os.close(terminal)
    assert ran.returncode == 0
    assert repr(product.sku) in ran.stdout


def test_a_counter_grows_by_the_difference_however_its_row_was_read(database, request):
    class Visit(StoreModel):
        door = columns.Text(partition_key=True)
        guests = columns.Counter()

    make_table(database, Visit)
    request.addfinalizer(lambda: drop_tables(database, Visit))
    Visit(door="front").update(guests=5)
    for read in (Visit.objects.first, prepare(Visit.objects, at_start=False).one):
        visit = read()
        visit.update(guests=visit.guests + 1)
    assert Visit.get(door="front").guests == 7


def test_the_api_has_the_length_limit_of_a_column():
    assert given_field(GuestNote.column("text")).__schema__["maxLength"] == 60


@pytest.mark.usefixtures("database")
def test_a_row_that_was_read_without_its_key_can_be_printed():
    product = shops.new_product(1)
    assert product.sku in str(Product.objects(product_id=product.product_id).only(["sku"]).get())
