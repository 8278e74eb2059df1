"""Declared statements: what their CQL becomes, what may be done with it, and what comes back as a Model's rows."""

from __future__ import annotations

from typing import Any
from uuid import UUID

import pytest
from cassandra import ConsistencyLevel
from cassandra.cqlengine import ValidationError, columns
from cassandra.cqlengine.query import QueryException
from cassandra.query import UNSET_VALUE

from store_manager.database import queries, statements
from store_manager.database.queries import NULL, param, prepare, run_batch
from store_manager.database.statements import Kind, Rows, Statement
from store_manager.models import Product
from store_manager.models.base import StoreModel

NIL = UUID(int=0)


class Shelf(StoreModel):
    """A table of the store."""

    __table_name__ = "shelves"

    shelf_id = columns.UUID(partition_key=True)
    name = columns.Text(max_length=5)


class Elsewhere(Shelf):
    """The same table in a keyspace of its own."""

    __keyspace__ = "elsewhere"
    __table_name__ = "shelves"


class FakeSession:
    """Stands for the session: remembers what it is asked, and answers with these rows."""

    def __init__(self, *rows: dict[str, Any]) -> None:
        self.rows = rows
        self.asked: list[tuple[Any, ...]] = []

    def execute(self, statement: Statement, values: Any, *, level: int | None = None) -> Rows:
        self.asked.append((statement.cql, values, level))
        return Rows([dict(row) for row in self.rows], kind=statement.kind)

    def execute_batch(self, parts: Any) -> Rows:
        self.asked += parts
        return Rows([dict(row) for row in self.rows], kind=Kind.CONDITIONAL)


@pytest.fixture
def answer_with(monkeypatch: pytest.MonkeyPatch) -> Any:
    """Let every statement be answered with these rows; returns what is asked."""

    def answer_with(*rows: dict[str, Any]) -> list[tuple[Any, ...]]:
        session = FakeSession(*rows)
        monkeypatch.setattr(statements, "get_session", lambda: session)
        monkeypatch.setattr(queries, "get_session", lambda: session)
        return session.asked

    return answer_with


@pytest.mark.parametrize(
    ("cql", "kind"),
    [
        ("SELECT a FROM ks.t WHERE id = ?", Kind.READ),
        ("INSERT INTO ks.t (id) VALUES (?)", Kind.WRITE),
        ("INSERT INTO ks.t (id) VALUES (?) IF NOT EXISTS", Kind.CONDITIONAL),
        ("INSERT INTO ks.t (id) VALUES (?) IF NOT EXISTS USING TTL 60", Kind.CONDITIONAL),
        ("UPDATE ks.t SET a = ? WHERE id = ?", Kind.WRITE),
        ("UPDATE ks.t SET a = ? WHERE id = ? IF a = ?", Kind.CONDITIONAL),
        ('UPDATE ks.t SET a = ? WHERE id = ? IF "a" > ?', Kind.CONDITIONAL),
        ("UPDATE ks.t SET a = ? WHERE id = ? IF EXISTS", Kind.CONDITIONAL),
        ("UPDATE ks.t SET map[?] = ? WHERE id = ?", Kind.WRITE),
        ("DELETE FROM ks.t WHERE id = ? AND n <= ?", Kind.WRITE),
        ("DELETE FROM ks.t WHERE id = ? IF version = :version", Kind.CONDITIONAL),
        ('UPDATE ks.t SET "IF" = ?, gift = ? WHERE id = ?', Kind.WRITE),
    ],
)
def test_what_a_statement_does_is_told_by_its_text(cql: str, kind: Kind) -> None:
    assert Statement(cql).kind is kind


@pytest.mark.parametrize(
    "changes",
    ["list = list + ?", "list = ? + list", "list += ?", "counter = counter - ?", "a = ?, at = now()", "id = uuid()"],
)
def test_a_plain_write_that_does_more_when_it_is_sent_twice_is_refused(changes: str) -> None:
    with pytest.raises(ValueError, match="twice"):
        Statement(f"UPDATE ks.t SET {changes} WHERE id = ?")
    assert Statement(f"UPDATE ks.t SET {changes} WHERE id = ? IF version = ?").kind is Kind.CONDITIONAL


ONE = Shelf.objects.filter(shelf_id=param())


@pytest.fixture(autouse=True)
def _nothing_stays_declared(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queries, "STATEMENTS", [])


def test_a_model_gives_a_statement_its_table_and_its_columns() -> None:
    assert prepare(ONE).cql == "SELECT shelf_id, name FROM {keyspace}.shelves WHERE shelf_id = ?"
    assert prepare(Elsewhere.objects).cql == "SELECT shelf_id, name FROM elsewhere.shelves"
    assert prepare(Shelf.objects.insert()).cql == "INSERT INTO {keyspace}.shelves (shelf_id, name) VALUES (?, ?)"
    page = prepare(ONE.limit(param()).per_partition_limit(1).group_by("shelf_id"))
    assert page.cql.endswith("WHERE shelf_id = ? GROUP BY shelf_id PER PARTITION LIMIT 1 LIMIT ?")


def test_values_are_bound_by_name_from_keywords_the_row_and_constants() -> None:
    change = prepare(ONE.iff(name=NULL).ttl(param()).update(name=param()))
    assert change.cql == "UPDATE {keyspace}.shelves USING TTL ? SET name = ? WHERE shelf_id = ? IF name = ?"
    assert change.bind(Shelf(shelf_id=NIL, name="old"), name="new", ttl=9) == [9, "new", NIL, None]


def test_an_insert_skips_the_nulls_of_a_row_and_an_update_writes_them() -> None:
    insert = prepare(Shelf.objects.insert())
    assert insert.bind(Shelf(shelf_id=NIL)) == [NIL, UNSET_VALUE]
    assert insert.bind(Shelf(shelf_id=NIL, name="")) == [NIL, ""]
    assert prepare(ONE.update(name=param())).bind(Shelf(shelf_id=NIL)) == [None, NIL]


@pytest.mark.parametrize(
    ("mistake", "error", "named"),
    [
        (lambda: Shelf.objects.filter(shelve_id=param()), QueryException, "shelve_id"),
        (lambda: ONE.update(nom=param()), QueryException, "nom"),
        (lambda: prepare(Shelf.objects.filter(name=param())), QueryException, "primary key"),
        (lambda: prepare(ONE.consistency(ConsistencyLevel.ANY)), QueryException, "level"),
        (lambda: ONE.all().first(), QueryException, "prepare"),
        (lambda: prepare(ONE).bind(), TypeError, "given for shelf_id"),
        (lambda: prepare(ONE).bind(shelf_id=NIL, name="top"), TypeError, "named name"),
        (lambda: prepare(ONE.update(name=param())).bind(shelf_id=NIL, name="bottom"), ValidationError, "longer"),
        (lambda: prepare(Product.objects.insert()).bind(Product(sku="A", name="B")), ValidationError, "price"),
    ],
)
def test_a_mistake_is_named_before_anything_is_sent(mistake, error, named) -> None:
    with pytest.raises(error, match=named):
        mistake()


def test_a_query_is_prepared_at_the_start_unless_it_says_otherwise() -> None:
    prepare(ONE, at_start=False)
    assert [prepare(ONE)] == queries.STATEMENTS


def test_rows_come_back_as_instances_of_the_model(answer_with: Any) -> None:
    asked = answer_with({"shelf_id": NIL, "name": "top"}, {"shelf_id": NIL, "name": None})
    find = prepare(ONE)
    assert find.one(shelf_id=NIL) == Shelf(shelf_id=NIL, name="top")
    assert [shelf.name for shelf in find.all(shelf_id=NIL, level=ConsistencyLevel.ONE)] == ["top", None]
    assert asked == [(find.cql, [NIL], None), (find.cql, [NIL], ConsistencyLevel.ONE)]


def test_where_there_is_no_row_nothing_comes_back(answer_with: Any) -> None:
    answer_with()
    find = prepare(ONE)
    assert (find.one(shelf_id=NIL), find.all(shelf_id=NIL)) == (None, [])


@pytest.mark.parametrize("applied", [True, False])
def test_a_write_says_whether_its_conditions_held(answer_with: Any, *, applied: bool) -> None:
    answer_with({"[applied]": applied})
    insert = prepare(Shelf.objects.if_not_exists().insert())
    assert insert.run(shelf_id=NIL, name="top") is applied
    assert run_batch([(insert, [NIL, "top"])]) is applied


def test_a_plain_write_is_always_applied(answer_with: Any) -> None:
    answer_with()
    assert prepare(Shelf.objects.insert()).run(shelf_id=NIL, name="top")
