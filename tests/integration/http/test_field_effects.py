"""No request field or query parameter is accepted and ignored.

A call is sent as its case gives it, and again with one field added or changed. The two results must differ. The
unchanged call is also sent at another time and with other random values, and must give the same result: otherwise
chance would pass for an effect. Each response must also fit the OpenAPI document.

A case prepares its shop once. Before each call, the server of the fault sweep returns to that state.
The cases are in `tests/support/effects`; docs/contributing.md says how to add one.
"""

import re
from copy import copy
from functools import partial
from uuid import uuid4

import pytest

from store_manager.services.customers import users
from tests.support.effect_operations import AREAS, OPERATIONS, assert_documented, prepare, send_call
from tests.support.effects import CASES, Refused
from tests.support.effects.shop import Shop
from tests.support.faults.servers import repeatable_server

SENT, SENT_AGAIN = 1, 2
"""Minutes after the preparation. Each has its own random values."""

TRACE = "trace_product"
"""Reads Cassandra's trace of a statement, which the server of the fault sweep does not have."""


@pytest.fixture(scope="class")
def server(settings, database):
    with repeatable_server(settings, database) as server:
        yield server


def send(shop, operation, call, field=None):
    """Return the result of a call, with the other value of one field if that is named."""
    method, route, _ = OPERATIONS[operation]
    path = call.url.partition("?")[0]
    assert re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route), path), f"{path} is not {operation}"
    response, other = send_call(shop.client, method, call, field), call.vary.get(field)
    if isinstance(other, Refused):
        assert response.json.get("code") == other.code, (field, response.text)
        return other.code
    assert response.status_code < 300, (field, response.text)
    assert_documented(response)
    if read := call.read or response.headers.get("Location"):
        response = shop.client.get(read, headers=call.headers)
        assert response.status_code == 200, (field, response.text)
        assert_documented(response)
    result = shop.normalise(response.text, call.ignore)
    return {name: result[name] for name in call.only} if call.only else result


def assert_effects(operation, call, find_result):
    """Assert that each varied field of a call changes the result. `find_result` takes a field and a minute."""
    again, plain = (find_result(None, minute) for minute in (SENT_AGAIN, SENT))
    assert plain == again, "the result differs by chance: name those fields in `ignore`"
    ignored = [field for field in call.vary if find_result(field, SENT) == plain]
    assert not ignored, f"{operation} accepts and ignores {ignored}"


def check(server, operation, case):
    """Assert that each varied field of a case has an effect, and return these fields."""
    with server.new_shop() as shop:
        calls = prepare(case, shop)
        prepared, cookies = server.tables.state, copy(shop.client._cookies)

        def send_to_prepared_shop(call, field, minute):
            server.restart(prepared, minute)
            shop.client._cookies = copy(cookies)
            return send(shop, operation, call, field)

        for call in calls:
            assert_effects(operation, call, partial(send_to_prepared_shop, call))
    return {field for call in calls for field in call.vary}


def with_area(operation):
    return pytest.param(operation, marks=pytest.mark.area(AREAS[operation]))


class TestOnOneServer:
    @pytest.mark.area("test_tools")
    @pytest.mark.parametrize("operation", [with_area(name) for name in sorted({*OPERATIONS, *CASES} - {TRACE})])
    def test_every_field_has_an_effect(self, server, operation):
        shown = {field for case in CASES[operation] for field in check(server, operation, case)}
        missing = sorted(OPERATIONS[operation][2] - shown)
        assert not missing, f"{operation} needs a case in tests/support/effects for {missing}"

    def test_a_field_that_is_dropped_is_found(self, server, monkeypatch):
        create = users.create
        monkeypatch.setattr(users, "create", lambda values, *more: create(values | {"phone": None}, *more))
        with pytest.raises(AssertionError, match=r"ignores \['phone'\]"):
            self.test_every_field_has_an_effect(server, "create_user")

    def test_a_result_that_differs_by_chance_is_found(self, server, monkeypatch):
        create = users.create
        monkeypatch.setattr(users, "create", lambda values, *more: create(values | {"name": uuid4().hex}, *more))
        with pytest.raises(AssertionError, match="differs by chance"):
            self.test_every_field_has_an_effect(server, "create_user")


@pytest.mark.area(AREAS[TRACE])
def test_every_field_of_a_trace_has_an_effect(app):
    [case] = CASES[TRACE]
    with Shop(app.test_client()) as shop:
        [call] = prepare(case, shop)
        assert_effects(TRACE, call, lambda field, _minute: send(shop, TRACE, call, field))
    assert call.vary.keys() == OPERATIONS[TRACE][2]
