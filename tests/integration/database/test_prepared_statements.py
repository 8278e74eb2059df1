"""Declared statements on a real server: each is prepared once, and what is said is what arrives."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

import pytest
from cassandra import ConsistencyLevel
from cassandra.cqlengine import columns
from cassandra.cqlengine.usertype import UserType
from cassandra.query import BatchStatement

import store_manager.app  # noqa: F401 - loads every statement
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.database.context import deadline
from store_manager.database.queries import param, params, prepare, run_batch
from store_manager.database.statements import STATEMENTS, Statement
from store_manager.errors import DatabaseUnavailable, SchemaBehind
from store_manager.models import MODELS
from store_manager.models.base import StoreModel
from store_manager.models.orders import Order, OrderRow, OrderStatus
from store_manager.models.stocks import HEAD, MOVEMENT, NO_OPERATION, Stock, StockMovement
from tests.support.database.schemas import drop_tables, make_table
from tests.support.database.statements import counted

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database

NOON = datetime(2026, 11, 22, 12, 0, 0, 123000)  # noqa: DTZ001 - the times of the database are naive UTC


class Specimen(StoreModel):
    """One column of each type that the store's Models use, and some whose names have to be quoted."""

    __table_name__ = "specimens"

    specimen_id = columns.UUID(partition_key=True)
    Shelf = columns.Text(partition_key=True)
    place = columns.SmallInt(primary_key=True)
    owner = columns.Text(static=True)
    reached = columns.Map(columns.Text(), columns.DateTime(), static=True)
    tiny = columns.TinyInt()
    small = columns.SmallInt()
    big = columns.BigInt()
    price = columns.Decimal()
    text = columns.Text()
    order = columns.Text()
    key = columns.UUID()
    at = columns.DateTime()
    day = columns.Date()
    flag = columns.Boolean()
    times = columns.Map(columns.Text(), columns.DateTime())


class Note(StoreModel):
    """A small row, guarded by a version."""

    __table_name__ = "notes"

    note_id = columns.UUID(partition_key=True)
    place = columns.Integer(primary_key=True)
    text = columns.Text()
    other = columns.Text()
    version = columns.BigInt()


STATIC = ("owner", "reached")
OWN = tuple(name for name in list(Specimen._columns)[3:] if name not in STATIC)
SHELF = Specimen.objects.filter(specimen_id=param(), Shelf=param())
THERE = SHELF.filter(place=param())
FIND = prepare(THERE, at_start=False)
INSERT = prepare(Specimen.objects.insert(), at_start=False)
INSERT_NEW = prepare(Specimen.objects.if_not_exists().insert(), at_start=False)
CHANGE = prepare(THERE.update(**params(*STATIC, *OWN)), at_start=False)
CHANGE_STATIC = prepare(SHELF.update(**params(*STATIC)), at_start=False)
CHANGE_OWN = prepare(THERE.iff(order=param()).update(**params(*OWN)), at_start=False)

NOTE = Note.objects.filter(note_id=param(), place=param())
FIND_NOTE = prepare(NOTE, at_start=False)
FIND_NOTES = prepare(Note.objects.filter(note_id=param()), at_start=False)
FIND_MANY = prepare(Note.objects.filter(note_id__in=param("ids")), at_start=False)
WRITE_NOTE = prepare(Note.objects.insert(), at_start=False)
WRITE_NEW_NOTE = prepare(Note.objects.if_not_exists().insert(), at_start=False)
CHANGE_NOTE = prepare(NOTE.iff(version=param()).update(**params("text", "other", "version")), at_start=False)


@pytest.fixture(scope="module", autouse=True)
def _tables(database: Database):
    make_table(database, Specimen)
    make_table(database, Note)
    yield
    drop_tables(database, Specimen, Note)


class Recorder:
    """What was prepared and sent while it watched."""

    def __init__(self) -> None:
        self.prepared: list[str] = []
        self.sent: list[Any] = []
        self.timeouts: list[float] = []


@pytest.fixture
def recorder(database: Database, monkeypatch: pytest.MonkeyPatch) -> Recorder:
    recorder, prepare, send = Recorder(), database.raw.prepare, database.raw.execute_async

    def note_prepare(cql: str) -> Any:
        recorder.prepared.append(cql)
        return prepare(cql)

    def note_send(query: Any, *arguments: Any, **options: Any) -> Any:
        if not arguments:  # otherwise the test asks itself, by the driver's own way
            recorder.sent.append(query)
            recorder.timeouts.append(options["timeout"])
        return send(query, *arguments, **options)

    monkeypatch.setattr(database.raw, "prepare", note_prepare)
    monkeypatch.setattr(database.raw, "execute_async", note_send)
    return recorder


EVERYTHING: dict[str, Any] = {
    "owner": "Zoë",
    "reached": {"PENDING": NOON, "CONFIRMED": NOON + timedelta(milliseconds=1)},
    "tiny": 127,
    "small": 32767,
    "big": 2**63 - 1,
    "price": Decimal("29.90"),
    "text": "Ünïcødé 雪 🖱️ 'quoted' \"twice\" %s %(0)s ? ; -- \n",
    "order": "MiXeD",
    "key": UUID("00112233-4455-6677-8899-aabbccddeeff"),
    "at": NOON,
    "day": date(2026, 2, 28),
    "flag": True,
    "times": {"é": NOON, "": datetime(1970, 1, 1)},  # noqa: DTZ001
}
EXTREMES: list[dict[str, Any]] = [
    EVERYTHING,
    EVERYTHING | {"tiny": -128, "small": -32768, "big": -(2**63), "flag": False, "day": date(1969, 12, 31)},
    EVERYTHING | {"tiny": 0, "small": 0, "big": 0, "price": Decimal(0), "text": "", "at": datetime(1970, 1, 1)},  # noqa: DTZ001
    EVERYTHING | {"price": Decimal("1000000000.01"), "at": datetime(2199, 12, 31, 23, 59, 59, 999000)},  # noqa: DTZ001
    EVERYTHING | {"price": Decimal("-0.10"), "day": date(9999, 12, 31), "text": "x" * 4000},
    EVERYTHING | {"price": Decimal("1E+3"), "at": datetime(1969, 12, 31, 23, 59, 59, 1000)},  # noqa: DTZ001
    dict.fromkeys(EVERYTHING),
]


@pytest.mark.parametrize("values", EXTREMES)
@pytest.mark.parametrize("way", ["insert", "update", "conditional insert", "batch", "conditional batch"])
def test_a_value_of_any_type_arrives_unchanged_in_any_way(way: str, values: dict[str, Any]) -> None:
    key = {"specimen_id": uuid4(), "Shelf": "A", "place": 1}
    row = Specimen(**key, **values)
    whole = Specimen(**key, **EVERYTHING)
    if way == "insert":
        assert INSERT.run(row)
    elif way == "update":
        INSERT.run(whole)
        assert CHANGE.run(row)
    elif way == "conditional insert":
        assert INSERT_NEW.run(row)
        assert not INSERT_NEW.run(whole)
    elif way == "batch":
        lone = Specimen(**key, **{name: values[name] for name in OWN})
        assert run_batch([CHANGE_STATIC.part(row), INSERT.part(lone)])
    else:
        INSERT.run(whole)
        assert run_batch([CHANGE_OWN.part(row, if_order="MiXeD"), CHANGE_STATIC.part(row)])
    found = FIND.one(**key)
    assert found == row
    if values["price"] is not None:
        assert found.price.as_tuple() == values["price"].as_tuple(), "the scale is kept"


def test_an_unset_column_keeps_its_value_and_writes_no_tombstone(database: Database) -> None:
    note_id = uuid4()
    WRITE_NOTE.run(Note(note_id=note_id, place=1, text="kept", version=1))
    WRITE_NOTE.run(Note(note_id=note_id, place=1, version=2))
    assert FIND_NOTE.one(note_id=note_id, place=1) == Note(note_id=note_id, place=1, text="kept", version=2)
    times = "SELECT WRITETIME(text) AS text, WRITETIME(other) AS other FROM {keyspace}.notes WHERE note_id = ?"
    row = database.session.execute(Statement(times), [note_id]).one()
    assert row is not None
    assert (row["text"] is None, row["other"]) == (False, None)


def test_every_declared_statement_is_prepared_at_the_start(database: Database) -> None:
    database.session._prepared.clear()  # the statements of earlier tests may have pushed some out
    database.prepare()
    assert {statement.cql for statement in STATEMENTS} <= set(database.session.prepared)
    text = " ".join(database.session.prepared)
    unnamed = {model.__table_name__ for model in MODELS if f"{{keyspace}}.{model.__table_name__} " not in text}
    assert unnamed <= {"backup_chains"}, "only the backup command uses this table"


def test_a_declared_statement_names_only_what_the_tables_have(database: Database) -> None:
    missing = Statement("SELECT a FROM {keyspace}.no_such_table WHERE id = ?")
    with pytest.raises(SchemaBehind):
        database.session.prepare_all([missing])


class Label(UserType):
    text = columns.Text()
    colour = columns.Text()


class Crate(StoreModel):
    __table_name__ = "crates"

    crate_id = columns.UUID(partition_key=True)
    labels = columns.List(columns.UserDefinedType(Label))


def test_no_statement_is_kept_that_would_drop_a_field_which_its_type_still_lacks(database: Database) -> None:
    write = prepare(Crate.objects.filter(crate_id=param()).update(labels=param()), at_start=False)
    read = prepare(Crate.objects.filter(crate_id=param()), at_start=False)
    crate_id, label = uuid4(), f"{database.keyspace}.label"
    database.raw.execute(f"CREATE TYPE {label} (text text)")
    make_table(database, Crate)
    try:
        for statement in (write, read):
            with pytest.raises(SchemaBehind, match=r"label\.colour"):
                database.session.prepare_all([statement])
        database.raw.execute(f"ALTER TYPE {label} ADD colour text")
        database.session.prepare_all([write, read])
        write.run(crate_id=crate_id, labels=[Label(text="Tea", colour="green")])
        assert read.all(crate_id=crate_id)[0].labels[0].colour == "green"
    finally:
        drop_tables(database, Crate)
        database.raw.execute(f"DROP TYPE {label}")


def test_each_statement_is_prepared_once_for_any_values(database: Database, recorder: Recorder) -> None:
    database.session._prepared.clear()
    ids = [uuid4() for _ in range(5)]
    for place, note_id in enumerate(ids):
        WRITE_NOTE.run(Note(note_id=note_id, place=place, text=None if place % 2 else "x", version=place))
        assert FIND_NOTE.one(note_id=note_id, place=place) is not None
        assert {note.note_id for note in FIND_MANY.all(ids=ids[: place + 1])} == set(ids[: place + 1])
    assert len(recorder.prepared) == len(set(recorder.prepared)) == 3
    assert len(recorder.sent) == 15
    held = {row["query_string"] for row in database.raw.execute("SELECT query_string FROM system.prepared_statements")}
    assert set(recorder.prepared) <= held, "the server has them as they are"


def test_threads_that_need_the_same_new_statement_prepare_it_once(database: Database, recorder: Recorder) -> None:
    database.session._prepared.clear()
    start, note_id = threading.Barrier(8), uuid4()

    def read() -> None:
        start.wait()
        FIND_NOTES.all(note_id=note_id)

    threads = [threading.Thread(target=read) for _ in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert (len(recorder.prepared), len(recorder.sent)) == (1, 8)


def test_a_plain_batch_goes_to_a_replica_and_may_be_sent_again(recorder: Recorder) -> None:
    note_id = uuid4()
    assert run_batch(WRITE_NOTE.part(Note(note_id=note_id, place=place)) for place in range(3))
    [sent] = recorder.sent
    assert isinstance(sent, BatchStatement)
    assert sent.routing_key == note_id.bytes
    assert sent.is_idempotent
    assert len(FIND_NOTES.all(note_id=note_id)) == 3


def test_a_conditional_batch_applies_as_a_whole_or_not_at_all(recorder: Recorder) -> None:
    note_id = uuid4()
    assert WRITE_NEW_NOTE.run(Note(note_id=note_id, place=0, version=1))
    recorder.sent.clear()
    assert change_guarded(note_id, version=1, others=[1, 2])
    [sent] = recorder.sent
    assert isinstance(sent, BatchStatement)
    assert not sent.is_idempotent
    assert places_of(note_id) == {0: 2, 1: None, 2: None}
    assert not change_guarded(note_id, version=1, others=[3]), "the version has moved on"
    assert not change_guarded(note_id, version=2, others=[1, 2]), "several conditions fail"
    assert places_of(note_id) == {0: 2, 1: None, 2: None}


def change_guarded(note_id: UUID, version: int, others: list[int]) -> bool:
    new = [WRITE_NEW_NOTE.part(Note(note_id=note_id, place=place)) for place in others]
    return run_batch([(CHANGE_NOTE, [None, None, version + 1, note_id, 0, version]), *new])


def places_of(note_id: UUID) -> dict[int, int | None]:
    return {note.place: note.version for note in FIND_NOTES.all(note_id=note_id)}


@pytest.mark.parametrize("serial", [ConsistencyLevel.SERIAL, ConsistencyLevel.LOCAL_SERIAL])
def test_a_serial_read_sees_what_a_conditional_write_wrote(recorder: Recorder, serial: int) -> None:
    note_id = uuid4()
    WRITE_NEW_NOTE.run(Note(note_id=note_id, place=0, version=5))
    assert [note.version for note in FIND_NOTES.all(note_id=note_id, level=serial)] == [5]
    assert recorder.sent[-1].consistency_level == ConsistencyLevel.LOCAL_SERIAL


def test_none_in_a_conditional_update_keeps_its_condition() -> None:
    note_id = uuid4()
    kept = Note(note_id=note_id, place=0, version=1, text="kept", other="kept")
    WRITE_NEW_NOTE.run(kept)
    with counted() as stats:
        assert not CHANGE_NOTE.run(kept, text="changed", other=None, version=10, if_version=9)
    assert stats.statements == 1
    assert FIND_NOTE.one(note_id=note_id, place=0) == kept
    assert CHANGE_NOTE.run(kept, text=None, other=None, version=2, if_version=1)
    assert FIND_NOTE.one(note_id=note_id, place=0) == Note(note_id=note_id, place=0, version=2)


def test_more_rows_than_a_page_holds_all_arrive(database: Database) -> None:
    note_id, rows = uuid4(), 5_321
    for start in range(0, rows, 100):
        run_batch((WRITE_NOTE, [note_id, place, None, None, 1]) for place in range(start, min(start + 100, rows)))
    with counted() as stats:
        assert [note.place for note in FIND_NOTES.all(note_id=note_id)] == list(range(rows))
    assert (stats.statements, stats.attempts) == (2, 1), "5,000 rows make a page"
    with counted() as stats:
        assert len(list(database.session.execute(FIND_NOTES, [note_id], fetch_size=1000))) == rows
    assert stats.statements == 6


def test_messages_of_many_threads_arrive_whole_also_when_the_node_takes_them_in_parts() -> None:
    note_id, lengths = uuid4(), [3, 400_000] * 12

    def write_and_read(place: int) -> str | None:
        WRITE_NOTE.run(Note(note_id=note_id, place=place, text=f"{place:02}" * (lengths[place] // 2), version=1))
        found = FIND_NOTE.one(note_id=note_id, place=place)
        return found and found.text

    with ThreadPoolExecutor(len(lengths)) as pool:
        found = list(pool.map(write_and_read, range(len(lengths))))
    assert found == [f"{place:02}" * (length // 2) for place, length in enumerate(lengths)]


def test_after_the_deadline_nothing_reaches_the_server(recorder: Recorder) -> None:
    note_id = uuid4()
    with deadline(0), pytest.raises(DatabaseUnavailable):
        WRITE_NOTE.run(Note(note_id=note_id, place=1, text=None, version=1))
    with deadline(1.5):
        assert FIND_NOTE.one(note_id=note_id, place=1) is None
    assert len(recorder.sent) == 1
    assert 0 < recorder.timeouts[0] <= 1.5


def test_a_schema_change_under_statements_in_use_does_no_harm(database: Database) -> None:
    note_id = uuid4()
    WRITE_NOTE.run(Note(note_id=note_id, place=0, text="steady", version=7))
    with in_use(note_id) as failures:
        for number in range(3):
            database.raw.execute(f"ALTER TABLE {database.keyspace}.notes ADD extra{number} text")
            database.raw.execute(
                f"UPDATE {database.keyspace}.notes SET extra{number} = %s WHERE note_id = %s AND place = 0",
                ["new", note_id],
            )
        for number in range(3):
            database.raw.execute(f"ALTER TABLE {database.keyspace}.notes DROP extra{number}")
    assert failures == []


def test_columns_that_a_prepared_statement_did_not_have_yet_are_read(database: Database) -> None:
    note_id, whole = uuid4(), Statement("SELECT * FROM {keyspace}.notes WHERE note_id = ?")
    WRITE_NOTE.run(Note(note_id=note_id, place=0, text="steady", version=7))
    before = database.session.execute(whole, [note_id]).one()
    database.raw.execute(f"ALTER TABLE {database.keyspace}.notes ADD added int")
    database.raw.execute(f"UPDATE {database.keyspace}.notes SET added = 5 WHERE note_id = %s AND place = 0", [note_id])
    assert [database.session.execute(whole, [note_id]).one() for _ in range(2)] == [before | {"added": 5}] * 2
    database.raw.execute(f"ALTER TABLE {database.keyspace}.notes DROP added")
    assert [database.session.execute(whole, [note_id]).one() for _ in range(2)] == [before] * 2


@contextmanager
def in_use(note_id: UUID) -> Iterator[list[Any]]:
    """Read and write this note in four threads all the while, and collect whatever is not as it should be."""
    failures: list[Any] = []
    stop, turns = threading.Event(), [0] * 4

    def work(number: int) -> None:
        while not stop.is_set():
            text = f"text {turns[number]}"
            try:
                WRITE_NOTE.run(Note(note_id=note_id, place=number + 1, text=text, version=7))
                rows = {row.place: row for row in FIND_NOTES.all(note_id=note_id)}
                mine = rows[number + 1]
                if (rows[0].text, mine.text, mine.other, mine.version) != ("steady", text, None, 7):
                    failures.append(mine)
            except Exception as error:  # noqa: BLE001 - whatever it is, it is a harm
                failures.append(error)
            turns[number] += 1

    threads = [threading.Thread(target=work, args=(number,)) for number in range(4)]
    for thread in threads:
        thread.start()
    try:
        yield failures
    finally:
        stop.set()
        for thread in threads:
            thread.join()
    assert min(turns) > 0, "each thread was at work during the change"


def test_a_table_that_is_missing_and_comes_back_needs_no_restart(database: Database) -> None:
    write = Statement("INSERT INTO {keyspace}.fleeting (note_id, text) VALUES (?, ?)")
    read = Statement("SELECT text FROM {keyspace}.fleeting WHERE note_id = ?")
    note_id, table = uuid4(), f"{database.keyspace}.fleeting"
    with pytest.raises(SchemaBehind):
        database.session.execute(write, [note_id, "too early"])
    for text in ("first", "again"):
        database.raw.execute(f"CREATE TABLE {table} (note_id uuid PRIMARY KEY, text text)")
        database.session.execute(write, [note_id, text])
        assert database.session.execute(read, [note_id]).one() == {"text": text}
        database.raw.execute(f"DROP TABLE {table}")
        with pytest.raises(SchemaBehind):
            database.session.execute(write, [note_id, "too late"])


def test_an_order_of_any_length_is_written_by_one_batch_of_two_statements(recorder: Recorder) -> None:
    order_id, change_id = uuid4(), uuid4()
    head = OrderRow(
        order_id=order_id,
        line=0,
        status=OrderStatus.PENDING,
        version=1,
        change_id=change_id,
        settled=False,
        reached={OrderStatus.PENDING: NOON},
    )
    others = [OrderRow(order_id=order_id, line=line, quantity=line, total=Decimal("1.50")) for line in range(1, 100)]
    assert order_rows.insert(Order((head, *others)))
    [sent] = recorder.sent
    assert len({query_id for _, query_id, _ in sent._statements_and_parameters}) == 2
    written = order_rows.find(order_id)
    assert written is not None
    assert order_rows.change_status(written, OrderStatus.CONFIRMED, at=NOON, settled=True) is not None
    assert order_rows.change_status(written, OrderStatus.CONFIRMED, at=NOON, settled=True) is None, (
        "its version has moved on"
    )
    found = order_rows.find(order_id, serial=True)
    assert found is not None
    assert [row.line for row in found.lines] == list(range(100))
    assert {(row.status, row.version, len(row.reached)) for row in found.lines} == {(OrderStatus.CONFIRMED, 2, 2)}


def test_a_stock_partition_changes_by_one_guarded_batch_range_delete_included(recorder: Recorder) -> None:
    product_id = uuid4()

    def receive(before: Stock | None, leaving: stock_rows.LedgerCopy | None = None) -> Stock | None:
        version = 1 if before is None else before.version + 1
        row = {"product_id": product_id, "operation_id": NO_OPERATION}
        drained = leaving.last_version if leaving else 0
        after = Stock(
            **row, kind=HEAD, sequence=0, on_hand=version, reserved=0, version=version, updated_at=NOON, drained=drained
        )
        movement = StockMovement(**row, kind=MOVEMENT, sequence=version, delta=1)
        return after if stock_rows.commit(before, after, [stock_rows.StockChange(movement)], leaving) else None

    heads = [receive(None)]
    for _ in range(4):
        heads.append(receive(heads[-1]))
    recorder.sent.clear()
    assert receive(heads[-1], stock_rows.LedgerCopy(0, 3, (uuid4(),))) is not None
    assert len(recorder.sent) == 1
    assert receive(heads[2]) is None
    stock = stock_rows.find(product_id)
    assert stock is not None
    assert (stock.on_hand, stock.reserved, stock.version, stock.drained) == (6, 0, 6, 3)
    assert [row.sequence for row in stock_rows.list_unarchived(stock, limit=9)] == [4, 5, 6]
