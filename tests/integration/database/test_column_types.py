"""Every column type of cqlengine works in a new Model: in the schema, the API, a backup and a restore."""

import json
import math
from decimal import Decimal
from types import SimpleNamespace

import orjson
import pytest
from cassandra.cqlengine import columns, management
from cassandra.cqlengine.usertype import UserType
from flask import Flask
from flask_restx import Namespace
from jsonschema import Draft4Validator

from store_manager.dao import metadata as metadata_rows
from store_manager.dao import table_copies as table_rows
from store_manager.database.queries import param, prepare
from store_manager.errors import OutcomeUnknown
from store_manager.http import apis, openapi, requests
from store_manager.http.representations import Input, Representation, fields_on_create, shown_fields
from store_manager.maintenance.backups import restoring, saving, tables
from store_manager.maintenance.backups.errors import BackupInvalid, RestoreRefused
from store_manager.models import MODELS
from store_manager.models.base import StoreModel
from store_manager.schema import syncs
from store_manager.schema.comparisons import plan
from store_manager.schema.steps import Plan
from store_manager.services.system import backup_records
from tests.support import backups
from tests.support.database.column_types import CASES, Address, Point, Shelf, Specimen, Tally
from tests.support.database.keyspaces import own_keyspace, used

ADDED = (Specimen, Tally, Shelf)
ABSTRACT = {"Column", "BaseFloat", "BaseCollectionColumn", "BaseContainerColumn", "_PartitionKeysToken"}
SPECIMEN = {"name": "full", **{name: value for name, (_, value, _) in CASES.items()}}
TALLY = {"door": "l'entrée", "place": ["2026-11-22", "AP8="], "guests": 2**62 + 1, "dogs": -3}


def read(model, body):
    errors = []
    values = Input("New", fields_on_create(model)).read(json.loads(json.dumps(body), parse_float=Decimal), errors)
    return values, {error.param for error in errors}


def show(row):
    return orjson.loads(orjson.dumps(Representation("Row", shown_fields(type(row))).serialise(row)))


def quiet(*_):
    """Ignore the progress."""


def declare(patch, *added):
    patch.setattr(tables, "MODELS", MODELS + added)
    patch.setattr(syncs.sync, "__defaults__", (MODELS + added,))


@pytest.fixture(scope="module")
def store(database, settings, cassandra, tmp_path_factory):
    """A store with rows of the added Models, and its backup."""
    path = tmp_path_factory.mktemp("types") / "store.backup"
    with (
        own_keyspace(database, settings, kept=cassandra.temporary) as own,
        used(own),
        pytest.MonkeyPatch.context() as default,
    ):
        default.setattr("cassandra.cqlengine.models.DEFAULT_KEYSPACE", own.cassandra_keyspace)
        syncs.sync(database, own, MODELS + ADDED)
        Specimen.create(**read(Specimen, SPECIMEN)[0])
        prepare(Specimen.objects.insert(), at_start=False).run(Specimen.get(name="full").replace(name="prepared"))
        Specimen.create(name="empty")
        Specimen.create(name="odd", precise=math.nan, rough=-math.inf)
        Tally(**read(Tally, TALLY)[0]).update()
        Shelf.create(aisle="without levels", sign="Soon")
        Shelf.ttl(9999).create(aisle="expiring", level=1, size=(1, 2))
        with pytest.MonkeyPatch.context() as patch:
            declare(patch, *ADDED)
            saving.save(database, path, on_progress=quiet)
        yield SimpleNamespace(settings=own, path=path)


def test_the_models_have_every_column_class_of_cqlengine():
    known = {one for one in vars(columns).values() if isinstance(one, type) and issubclass(one, columns.Column)}
    declared = {type(model.column(name)) for model in ADDED for name in model.columns_except()}
    assert {one.__name__ for one in known - declared} == ABSTRACT


def test_a_second_sync_and_a_check_find_nothing_to_do(database, store):
    assert syncs.sync(database, store.settings, MODELS + ADDED).did_nothing
    assert plan(database, store.settings, MODELS + ADDED) == Plan()


@pytest.mark.usefixtures("store")
def test_callers_read_what_they_sent():
    find = prepare(Specimen.objects.filter(name=param()), at_start=False)
    assert show(Specimen.get(name="full")) == SPECIMEN
    assert show(find.one(name="prepared")) == SPECIMEN | {"name": "prepared"}
    assert not any(show(find.one(name="empty"))[name] for name in CASES)
    assert show(Tally.get(door=TALLY["door"])) == TALLY


@pytest.mark.usefixtures("store")
def test_a_change_inside_a_user_type_is_saved():
    row = Specimen.create(name="moved", address=Address(street="Old", point=Point(east=1)))
    for read_row in (lambda: row, Specimen.objects(name="moved").get):
        changed = read_row()
        changed.address.point.east += 1
        changed.save()
    assert Specimen.get(name="moved").address.point.east == 3
    row.delete()


def test_a_wrong_value_of_each_type_is_refused():
    assert read(Specimen, {"name": "x"} | {name: wrong for name, (_, _, wrong) in CASES.items()})[1] == set(CASES)


def test_a_repeated_request_is_recognised_in_any_order_of_its_sets():
    bodies = (SPECIMEN, SPECIMEN | {"tags": ["c", "a", "b"]}, SPECIMEN | {"points": [{"east": 1}]})
    first, same, other = (requests.digest_of(read(Specimen, body)[0]) for body in bodies)
    assert first == same != other


def test_swagger_describes_each_type():
    ns, app = Namespace("specimens"), Flask("documented")
    ns.add_model("Row", Representation("Row", shown_fields(Specimen)).model)
    ns.add_model("New", Input("New", fields_on_create(Specimen)).model)
    app.config["RESTX_INCLUDE_ALL_MODELS"] = True
    api = apis.register(app, [ns])
    with app.test_request_context():
        document = orjson.loads(orjson.dumps(openapi.convert(api.__schema__)))
    assert "x-nullable" not in str(document)
    for schema in document["components"]["schemas"].values():
        Draft4Validator.check_schema(schema)
        Draft4Validator(schema).validate(SPECIMEN)
        assert not Draft4Validator(schema).is_valid(SPECIMEN | {"former": [{"street": 5}]})
    example = {name: one["example"] for name, one in schema["properties"].items() if "example" in one}
    assert read(Specimen, example | {"name": "x"})[1] == set()


def test_an_interrupted_restore_is_repeated_exactly(database, store, monkeypatch):
    names, add = [model.__table_name__ for model in ADDED], table_rows.TableCopier.add_counts
    before = backups.dump(database, store.settings, names)
    declare(monkeypatch, *ADDED)

    def lose_the_response(*arguments):
        add(*arguments)
        raise OutcomeUnknown("No response")

    metadata_rows.record(backup_records.RESTORING, "interrupted")
    with monkeypatch.context() as patch, pytest.raises(RestoreRefused, match="Run the restore again"):  # noqa: PT012
        patch.setattr(table_rows.TableCopier, "add_counts", lose_the_response)
        restoring.Restore(database, store.settings, store.path).run(quiet)
    restoring.Restore(database, store.settings, store.path).run(quiet)
    assert backups.dump(database, store.settings, names) == before
    odd = Specimen.get(name="odd")
    assert (math.isnan(odd.precise), odd.rough) == (True, -math.inf)
    expiry = f"SELECT TTL(size) AS left_s FROM {store.settings.cassandra_keyspace}.shelves WHERE aisle = 'expiring'"
    assert database.raw.execute(expiry).one()["left_s"]


def test_what_is_gone_is_left_out_by_its_name(database, store, monkeypatch):
    class Point(UserType):
        east = columns.Double(db_field="East")

    class Fewer(StoreModel):
        __table_name__ = "specimens"
        name = columns.Text(partition_key=True)
        points = columns.Set(columns.UserDefinedType(Point))

    declare(monkeypatch, Fewer, Shelf)
    metadata_rows.record(backup_records.RESTORING, "interrupted")
    gone = {"table:tallies", "field:point.since"} | {f"column:specimens.{name}" for name in CASES if name != "points"}
    with pytest.raises(BackupInvalid) as refusal:
        restoring.Restore(database, store.settings, store.path, skipped=["table:tallies"])
    assert all(f"--skip {name}" in refusal.value.message for name in gone)
    with pytest.raises(RestoreRefused, match="--skip table:orders"):
        restoring.Restore(database, store.settings, store.path, skipped=[*gone, "table:orders"])
    restoring.Restore(database, store.settings, store.path, skipped=gone).run(quiet)
    query = f"SELECT JSON * FROM {store.settings.cassandra_keyspace}.specimens WHERE name = 'full'"
    stored = {name: value for name, value in json.loads(database.raw.execute(query).one()["[json]"]).items() if value}
    assert stored == {"name": "full", "points": [{'"East"': -73.5, "since": None}]}


def test_sync_type_of_cqlengine_makes_a_type_that_a_sync_accepts(database, store, monkeypatch):
    class Size(UserType):
        width = columns.Integer()

    class Box(StoreModel):
        __table_name__ = "specimens"
        name = columns.Text(partition_key=True)
        size = columns.UserDefinedType(Size)

    monkeypatch.setenv(management.CQLENG_ALLOW_SCHEMA_MANAGEMENT, "1")
    management.sync_type(store.settings.cassandra_keyspace, Size)
    assert [step.what for step in syncs.sync(database, store.settings, (Box,)).steps] == ["add column specimens.size"]
    Box.create(name="box", size=Size(width=3))
    assert show(Box.get(name="box"))["size"] == {"width": 3}


def test_a_user_type_gains_a_field_but_a_field_keeps_its_type(database, store):
    def declare_point(**fields):
        point = type("Point", (UserType,), fields)
        return type(
            "Later",
            (StoreModel,),
            {
                "__table_name__": "specimens",
                "name": columns.Text(partition_key=True),
                "points": columns.Set(columns.UserDefinedType(point)),
            },
        )

    later = declare_point(note=columns.Text(), east=columns.Double(db_field="East"))
    assert [step.what for step in syncs.sync(database, store.settings, (later,)).steps] == ["add field point.note"]
    assert syncs.sync(database, store.settings, (later,)).did_nothing
    assert show(later.get(name="full"))["points"] == [{"note": None, "east": -73.5}]
    [blocked] = plan(database, store.settings, (declare_point(note=columns.Integer()),)).blocked
    assert (blocked.what, blocked.why) == ("change the type of field point.note", "it is text, declared int")
