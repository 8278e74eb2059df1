"""Flask-RESTX marshals the responses, and `X-Fields` chooses their fields."""

import random
from copy import deepcopy
from datetime import UTC, date, datetime
from decimal import Decimal
from operator import attrgetter
from types import SimpleNamespace
from typing import NamedTuple
from unittest.mock import Mock
from uuid import UUID

import flask_restx
import orjson
import pytest
from flask_restx import fields as restx
from hypothesis import given, settings
from hypothesis import strategies as st

from store_manager.app import NAMESPACES
from store_manager.controllers.batches.batches import BATCH_LINE
from store_manager.controllers.orders import orders as orders_controller
from store_manager.errors import ProductNotFound
from store_manager.http import fields, marshalling, masks, origins
from store_manager.http.column_types import MapField, UserTypeField
from store_manager.http.representations import Representation
from store_manager.services.catalogue import products
from store_manager.services.orders import lifecycle
from store_manager.services.orders.shown_orders import ShownOrder
from store_manager.services.requests.paging import Page
from tests.support.mocked_services import ORDER, PRODUCT, ROW, serve, serve_orders
from tests.support.spreadsheets import CSV, rows_of

# Inputs are strict. Every other model of a namespace is a response, or a part of one.
MODELS = {name: model for ns in NAMESPACES for name, model in ns.models.items() if not model.__strict__}
SHOWN_ORDER = ShownOrder(ORDER.lines, is_waiting=False, customer_name=None)
PRODUCT_PATH, ORDER_PATH = f"/products/{PRODUCT.product_id}", f"/orders/{ROW.order_id}"


def make_value(field, dice):
    if isinstance(field, restx.Nested):
        return None if field.allow_null and dice.random() < 0.3 else make_object(field.model, dice)
    if isinstance(field, restx.List):
        return [make_value(field.container, dice) for _ in range(dice.randrange(4))]
    number = dice.choice([0, dice.randrange(10**6)])
    if dice.random() < 0.2:
        return None
    if type(field) is type(BATCH_LINE.model["problem"]):
        return ProductNotFound(str(number))
    if isinstance(field, MapField | UserTypeField):
        members = {"main": field.parts[1]} if isinstance(field, MapField) else field.members
        return {name: make_value(member, dice) for name, member in members.items()}
    values = {
        "uuid": UUID(int=number),
        "decimal": Decimal(number).scaleb(-dice.randrange(4)),
        "date-time": datetime.fromtimestamp(number / 7, UTC),
        "date": date.fromordinal(number + 1),
        "string": "é" * (number % 3) if isinstance(field, fields.TextField) else Decimal(number),
        "integer": number,
        "number": number / 7,
        "boolean": bool(number),
        "array": {"main", "é" * number.bit_length()},
        "object": {"price": Decimal(number), "name": "x"},
    }
    return values.get(field.__schema_format__, values[field.__schema_type__])


def make_object(model, dice):
    thing = SimpleNamespace()
    for name, field in model.items():
        *path, last = (field.attribute if isinstance(field.attribute, str) else name).split(".")
        holder = thing
        for step in path:
            holder = vars(holder).setdefault(step, SimpleNamespace())
        setattr(holder, last, make_value(field, dice))
        holder.has_details = True  # plain `marshal` omits no field
    return thing


def with_readable_attributes(model):
    """Replace the functions that compute attributes, which need real objects, by functions that read made-up ones."""
    model = deepcopy(model)
    for name, field in model.items():
        if callable(field.attribute):
            field.attribute = attrgetter(name)
        if callable(getattr(field, "only_with", None)):
            field.only_with = "has_details"
        nested = getattr(field, "container", field)
        if isinstance(nested, restx.Nested):
            nested.model = with_readable_attributes(nested.model)
    return dict(model)


@pytest.fixture
def _in_request(store_app):
    with store_app.test_request_context():
        yield


@pytest.mark.usefixtures("_in_request")
@pytest.mark.parametrize("name", MODELS)
def test_every_model_is_marshalled_as_by_plain_marshal_alone_and_in_a_list(name):
    dice, model = random.Random(name), with_readable_attributes(MODELS[name])
    things = [make_object(model, dice) for _ in range(10)]
    expected = orjson.dumps(flask_restx.marshal(things, model))
    one, many = Representation(name, model), Representation("List", {"all": restx.List(restx.Nested(model))})

    assert orjson.dumps([one.serialise(thing) for thing in things]) == expected
    assert orjson.dumps(many.serialise(SimpleNamespace(all=things))["all"]) == expected


def test_a_response_is_what_flask_restx_marshals(client, monkeypatch):
    assert marshalling.marshal is flask_restx.marshal
    assert {"Product", "OrderLine", "OrderPage"} <= set(MODELS)
    serve(monkeypatch, products, "get", PRODUCT)
    monkeypatch.setattr(marshalling, "marshal", Mock(return_value={"sku": "from marshal"}))
    assert client.get(PRODUCT_PATH).json["sku"] == "from marshal"


def test_a_named_tuple_is_an_object_and_a_misspelt_attribute_is_an_error():
    class Pair(NamedTuple):
        left: int
        right: int

    assert Representation("Pair", {"left": fields.WholeField()}).serialise(Pair(1, 2)) == {"left": 1}
    with pytest.raises(AttributeError, match="lefd"):
        Representation("Pair", {"lefd": fields.WholeField()}).serialise(Pair(1, 2))


def test_a_mask_chooses_fields_at_every_level(client, monkeypatch):
    serve(monkeypatch, lifecycle, "get", ORDER)
    whole = client.get(ORDER_PATH).json
    masked = client.get(ORDER_PATH, headers={"X-Fields": "{total, lines{sku}}"})
    assert masked.json == {"total": "59.98", "lines": [{"sku": "A"}]}
    assert client.get(ORDER_PATH, headers={"X-Fields": "lines{sku},*"}).json == whole | {"lines": [{"sku": "A"}]}
    longest = "total," + "status".rjust(2000 - len("total,"))
    assert client.get(ORDER_PATH, headers={"X-Fields": longest}).json.keys() == {"total", "status"}
    assert client.get(ORDER_PATH).json == whole


def test_a_masked_page_keeps_its_cursor_and_a_masked_table_has_all_pages(client, monkeypatch):
    mask = {"X-Fields": "products{price,sku}"}
    find_page = serve(monkeypatch, products, "find_page", Page([PRODUCT], "a"))
    assert client.get("/products", headers=mask).json == {"products": [{"price": "29.99", "sku": "A"}], "next": "a"}
    find_page.side_effect = [Page([PRODUCT], "a"), Page([PRODUCT], None)]
    assert client.get("/products", headers=mask | CSV).text == "\ufeffprice,sku\r\n29.99,A\r\n29.99,A\r\n"


def test_a_table_of_orders_without_their_lines_has_one_row_for_each_order(client, monkeypatch):
    serve_orders(monkeypatch, Page([type(ORDER)((ROW, ROW))], None))
    assert rows_of(client.get("/orders", headers=CSV | {"X-Fields": "orders{total}"})) == [{"total": "59.98"}]


@pytest.mark.parametrize(
    ("mask", "message"),
    [
        ("totl", "unknown field totl; known are order_id"),
        ("lines{skew}", "unknown field lines.skew"),
        ("total{cents}", "inside total"),
        ("*{sku}", "inside *"),
        ("lines{sku},lines{name}", "more than once"),
        ("lines{sku,sku}", "more than once"),
        ("lines{sku", "missing closing bracket"),
        pytest.param("a" * 2001, "at most 2000", id="long"),
        *((mask, "must be field names") for mask in ("", " ", "{}", "lines{}", "lines.total", "-total", ",total")),
    ],
)
def test_a_bad_mask_is_refused_before_anything_changes(client, monkeypatch, mask, message):
    change = serve(monkeypatch, lifecycle, "change", ORDER)
    response = client.patch(ORDER_PATH, json={"note": "x"}, headers={"X-Fields": mask})
    assert (response.status_code, change.called) == (400, False)
    assert message in response.text


def test_a_call_without_fields_refuses_a_mask(client):
    assert client.delete(PRODUCT_PATH, headers={"X-Fields": "sku"}).status_code == 400


@settings(derandomize=True, max_examples=200)
@given(st.lists(st.sampled_from(["total", "lines", "lines{", "sku", "*", "{", "}", ",", " ", "é"]), max_size=8))
def test_any_mask_is_refused_or_gives_a_part_of_the_response(parts):
    text, errors, whole = "".join(parts), [], orders_controller.ORDER
    masks.check(text, [whole], errors)
    assert errors or set() < set(masks.apply(text, whole).serialise(SHOWN_ORDER)) <= set(whole.model)


def test_the_etag_of_a_masked_response_revalidates_only_that_mask_and_serves_for_if_match(client, monkeypatch):
    serve(monkeypatch, products, "get", PRODUCT)
    retire, mask = serve(monkeypatch, products, "retire", None), {"X-Fields": "sku"}
    etag = client.get(PRODUCT_PATH, headers=mask).headers["ETag"]

    same = client.get(PRODUCT_PATH, headers=mask | {"If-None-Match": etag})
    assert (same.status_code, same.headers["Vary"]) == (304, "Accept, X-Fields")
    assert client.get(PRODUCT_PATH, headers={"If-None-Match": etag}).status_code == 200
    client.delete(PRODUCT_PATH, headers={"If-Match": etag})
    retire.assert_called_once_with(PRODUCT.product_id, PRODUCT.version)


def test_swagger_and_cors_offer_masks(client):
    parameters = client.get("/swagger.json").json["paths"]["/products"]["get"]["parameters"]
    assert "X-Fields" in [one["name"] for one in parameters]
    preflight = origins.headers_for({"HTTP_ORIGIN": "https://a.test", "REQUEST_METHOD": "OPTIONS"}, ["https://a.test"])
    assert "X-Fields" in dict(preflight)["Access-Control-Allow-Headers"]
