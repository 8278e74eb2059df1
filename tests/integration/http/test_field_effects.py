"""No request field or query parameter is accepted and ignored.

A call is sent as its case gives it, and again with one field added or changed. The two results must differ. The
unchanged call is also sent a second time, and must give the same result: otherwise chance would pass for an effect.
Each response must also fit the OpenAPI document.
The cases are in `tests/support/effects`; docs/contributing.md says how to add one.
"""

import re

import pytest

from store_manager.services.customers import users
from tests.support.effect_operations import AREAS, OPERATIONS, assert_documented, prepare, send_call
from tests.support.effects import CASES, Refused
from tests.support.effects.shop import Shop


def send(shop, operation, call, field=None):
    """Return the result of a call, with the other value of one field if that is named."""
    method, route, _ = OPERATIONS[operation]
    path = call.url.partition("?")[0]
    assert re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route), path), f"{path} is not {operation}"
    response, other = send_call(shop.client, method, call, field), call.vary.get(field)
    while response.status_code == 503 and response.json["code"] == "REPORT_NOT_READY":  # it goes on where it stopped
        response = send_call(shop.client, method, call, field)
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


def check(app, operation, case):
    """Assert that each varied field of a case has an effect, and return these fields."""

    def send_to_new_shop(number, field):
        with Shop(app.test_client()) as shop:
            return send(shop, operation, prepare(case, shop)[number], field)

    with Shop(app.test_client()) as shop:
        calls = prepare(case, shop)
        plan = [(number, field) for number, call in enumerate(calls) for field in (None, None, *call.vary)]
        shared = plan if OPERATIONS[operation][0] == "GET" else plan[:1]  # a change uses up its shop
        results = [send(shop, operation, calls[number], field) for number, field in shared]
    results += [send_to_new_shop(*step) for step in plan[len(shared) :]]
    for number, call in enumerate(calls):
        plain, again, *varied = (result for step, result in zip(plan, results, strict=True) if step[0] == number)
        assert plain == again, "the result differs by chance: name those fields in `ignore`"
        ignored = [field for field, result in zip(call.vary, varied, strict=True) if result == plain]
        assert not ignored, f"{operation} accepts and ignores {ignored}"
    return {field for call in calls for field in call.vary}


@pytest.mark.rotates
@pytest.mark.area("test_tools")
@pytest.mark.parametrize(
    "operation", [pytest.param(name, marks=pytest.mark.area(AREAS[name])) for name in sorted({*OPERATIONS, *CASES})]
)
def test_every_field_has_an_effect(app, operation):
    shown = {field for case in CASES[operation] for field in check(app, operation, case)}
    missing = sorted(OPERATIONS[operation][2] - shown)
    assert not missing, f"{operation} needs a case in tests/support/effects for {missing}"


def test_a_field_that_is_dropped_is_found(app, monkeypatch):
    create = users.create
    monkeypatch.setattr(users, "create", lambda values, *more: create(values | {"phone": None}, *more))
    with pytest.raises(AssertionError, match=r"ignores \['phone'\]"):
        test_every_field_has_an_effect(app, "create_user")
