"""Every route that uses a rule gets its examples right. The rules and their adapters are in `tests/support/rules`."""

import pytest
from flask import request, request_finished

from tests.support.effect_operations import DOCUMENT, ROUTES
from tests.support.rules.table import RULES
from tests.support.shop.tills import TillClient


@pytest.fixture
def called(app):
    """The operations that have been called so far."""
    operations = set()

    def note(_app, **_):
        operations.add(DOCUMENT["paths"][ROUTES.match(request.path)[0]][request.method.lower()]["operationId"])

    with request_finished.connected_to(note, app):
        yield operations


@pytest.mark.parametrize(("rule", "name"), [(rule.name, name) for rule in RULES.values() for name in rule.by_route])
def test_every_route_gets_an_example_right(app, called, rule, name):
    example = RULES[rule].examples[name]
    adapters = [adapter for adapter in RULES[rule].adapters if adapter.expect(example)]
    expected = {adapter.name: adapter.expect(example) for adapter in adapters}
    found = {}
    with RULES[rule].prepare(TillClient(app), example.given) as prepared:
        for adapter in adapters:
            called.clear()
            figures = adapter.send(prepared)
            assert adapter.operation in called, f"{adapter.name} has not called its operation"
            found[adapter.name] = {figure: figures.get(figure, "missing") for figure in expected[adapter.name]}
    wrong = [route for route in expected if found[route] != expected[route]]
    assert not wrong, "\n".join(f"{route} shows {found[route]}, not {expected[route]}" for route in wrong)
