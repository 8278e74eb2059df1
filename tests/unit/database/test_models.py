"""The Models' instances: plain rows, which never say more than was read or given."""

from __future__ import annotations

import copy
import pickle
from datetime import date, datetime
from uuid import UUID, uuid4

import pytest
from cassandra.cqlengine import columns
from cassandra.util import Date, OrderedMap

from store_manager.models.base import StoreModel
from store_manager.models.orders import OrderRow
from store_manager.models.stocks import Stock, StockMovement, StockOperation, StockRow

NIL = UUID(int=0)
NOON = datetime(2026, 1, 2, 12)  # noqa: DTZ001 - the times of the database are naive UTC


class Shelf(StoreModel):
    """A Model with one column of each sort that matters here."""

    __table_name__ = "shelves"

    shelf_id = columns.UUID(partition_key=True)
    place = columns.Integer(primary_key=True)
    name = columns.Text()
    opened_on = columns.Date()
    tags = columns.Map(columns.Text(), columns.DateTime())


def test_a_column_that_was_not_given_is_none_and_a_map_is_empty() -> None:
    shelf = Shelf(shelf_id=NIL, place=1)
    assert (shelf.shelf_id, shelf.place, shelf.name, shelf.opened_on, shelf.tags) == (NIL, 1, None, None, {})
    assert Shelf(tags=None).tags == {}


def test_a_column_that_the_table_lacks_can_not_be_given() -> None:
    with pytest.raises(TypeError, match="Shelf has no column colour, price"):
        Shelf(shelf_id=NIL, price=1, colour="red")


def test_a_row_of_the_driver_has_plain_values() -> None:
    shelf = Shelf.from_row({"opened_on": Date(date(2026, 1, 2)), "tags": OrderedMap([("a", NOON)])})
    assert (shelf.opened_on, shelf.tags) == (date(2026, 1, 2), {"a": NOON})
    assert (type(shelf.opened_on), type(shelf.tags)) == (date, dict)
    nothing = Shelf.from_row({"opened_on": None, "tags": None})
    assert (nothing.opened_on, nothing.tags) == (None, {})


def test_a_column_that_was_not_read_is_not_there() -> None:
    shelf = Shelf.from_row({"name": "top"})
    with pytest.raises(AttributeError):
        _ = shelf.place
    assert repr(shelf) == "Shelf(name='top')"


def test_an_instance_has_its_columns_and_nothing_else_whatever_is_asked_of_it() -> None:
    shelf = Shelf(shelf_id=NIL, place=1)
    assert shelf
    assert shelf == Shelf(shelf_id=NIL, place=1)
    assert shelf != Shelf(shelf_id=NIL, place=2)
    assert list(vars(shelf)) == ["shelf_id", "place", "name", "opened_on", "tags"]


@pytest.mark.parametrize("copied", [copy.copy, lambda shelf: pickle.loads(pickle.dumps(shelf))])
def test_a_copy_changes_without_its_original(copied: object) -> None:
    shelf = Shelf(shelf_id=NIL, place=1)
    other = copied(shelf)  # type: ignore[operator]
    assert other == shelf
    other.place = 2
    assert shelf.place == 1


def test_a_default_fills_only_a_column_that_was_not_given_and_is_never_shared() -> None:
    class Bin(StoreModel):
        bin_id = columns.UUID(partition_key=True, default=uuid4)
        colour = columns.Text(default="grey")
        labels = columns.List(columns.Text, default=["new"])

    first, second = Bin(), Bin(colour=None)
    first.labels.append("full")
    assert first.bin_id != second.bin_id
    assert (first.colour, second.colour, second.labels) == ("grey", None, ["new"])


def test_models_that_share_a_table_have_columns_of_their_own() -> None:
    assert {one.table_name() for one in (Stock, StockOperation, StockMovement, StockRow)} == {"{keyspace}.stocks"}
    assert "delta" in vars(StockMovement())
    assert "delta" not in vars(Stock())
    assert vars(StockRow()).keys() == vars(Stock()).keys() | vars(StockOperation()).keys()


def test_a_column_s_declaration_stays_known() -> None:
    assert OrderRow.column("status").static
    assert "status" not in vars(OrderRow), "it would come before the attribute of an instance"
