"""Models that a student might add, which together have every column type of cqlengine."""

from cassandra.cqlengine import columns
from cassandra.cqlengine.usertype import UserType

from store_manager.models.base import StoreModel
from store_manager.models.exposure import on_create, writable

ID, TIME_ID = "0f8fad5b-d9cb-469f-a165-70867728950e", "e5a4c1c0-c69f-11f0-8de9-0242ac120002"
MOMENT = "2026-11-22T12:00:00.123Z"


class Point(UserType):
    east = columns.Double(db_field="East")
    since = columns.Date()


class Address(UserType):
    street = columns.Text(required=True)
    point = columns.UserDefinedType(Point)
    floors = columns.Tuple(columns.Integer, columns.Integer)
    phones = columns.List(columns.Text)


POINT = {"east": -73.5, "since": "2026-11-22"}
ADDRESS = {"street": "l'Église", "point": POINT, "floors": [1, 2], "phones": ["555"]}

CASES = {
    "ascii": (columns.Ascii(), "plain", "é"),
    "big": (columns.BigInt(), 2**63 - 1, 2**63),
    "blob": (columns.Blob(), "AP8Q", "no base64!"),
    "flag": (columns.Boolean(), False, 0),
    "day": (columns.Date(), "2026-11-22", "2026-02-30"),
    "moment": (columns.DateTime(), MOMENT, "noon"),
    "amount": (columns.Decimal(), "29.99", "a lot"),
    "precise": (columns.Double(), 0.1234567890123, "1"),
    "rough": (columns.Float(), 0.1, 1e39),
    "lasts": (columns.Duration(), "-P14M3DT4.000000005S", "P99999999999D"),
    "host": (columns.Inet(), "2001:db8::1", "300.1.1.1"),
    "whole": (columns.Integer(), -(2**31), 2**31),
    "small": (columns.SmallInt(), 32767, 32768),
    "tiny": (columns.TinyInt(), -128, 128),
    "camelCase": (columns.Text(), "it's %s", 5),
    "opens": (columns.Time(), "09:30:00.000000001", "24:00"),
    "time_id": (columns.TimeUUID(), TIME_ID, ID),
    "other_id": (columns.UUID(), ID, "7"),
    "huge": (columns.VarInt(), str(-(10**30)), "1.5"),
    "pair": (columns.Tuple(columns.Integer, columns.List(columns.Date)), [None, ["2026-11-22"]], [1]),
    "rows": (columns.List(columns.List(columns.Blob)), [["AA=="], ["AQ==", "Ag=="]], [None]),
    "tags": (columns.Set(columns.Text), ["a", "b", "c"], "a"),
    "by_time": (columns.Map(columns.DateTime, columns.VarInt), {MOMENT: str(2**64)}, {"noon": "1"}),
    "by_flag": (columns.Map(columns.Boolean, columns.Duration), {"true": "P1D"}, {"yes": "P1D"}),
    "by_pair": (columns.Map(columns.Tuple(columns.Integer, columns.Text), columns.Float), {'[1,"a"]': 2.5}, {"1": 1}),
    "address": (columns.UserDefinedType(Address), ADDRESS, {"point": POINT}),
    "former": (columns.List(columns.UserDefinedType(Address)), [ADDRESS], [ADDRESS | {"town": "Laval"}]),
    "points": (columns.Set(columns.UserDefinedType(Point)), [POINT], [{"east": "far"}]),
    "by_point": (
        columns.Map(columns.UserDefinedType(Point), columns.UserDefinedType(Address)),
        {'{"east":-73.5,"since":"2026-11-22"}': ADDRESS},
        [],
    ),
}
"""For each column of `Specimen`: its type, a value as callers send and read it, and a wrong value."""

Specimen = type(
    "Specimen",
    (StoreModel,),
    {
        "__table_name__": "specimens",
        "name": on_create(columns.Text(partition_key=True, required=True), "Its name"),
        **{name: writable(column, name) for name, (column, _, _) in CASES.items()},
    },
)


class Tally(StoreModel):
    __table_name__ = "tallies"

    door = on_create(columns.Text(partition_key=True, required=True), "The door")
    place = on_create(columns.Tuple(columns.Date, columns.Blob, primary_key=True, required=True), "Any key")
    guests = writable(columns.Counter(), "How many came in")
    dogs = writable(columns.Counter(db_field="Dogs"), "How many of them were dogs")


class Shelf(StoreModel):
    __table_name__ = "shelves"

    aisle = columns.Text(partition_key=True)
    level = columns.Integer(primary_key=True)
    sign = columns.Text(static=True)
    size = columns.Tuple(columns.Integer, columns.Integer)
