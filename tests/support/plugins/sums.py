"""A pytest plugin that fails a test if a response had parts that don't add up to their total (`support/sums.py`).

It sees the JSON of every application in this process, in any thread, and sends no statement. The responses are only
kept while the test runs, and are examined afterwards.
"""

import gzip
import json

import flask
import pytest
from flask_restx import fields

from tests.support.plugins.folders import folder_of
from tests.support.sums import SUMS

CHECKED_FOLDERS = ("integration", "browser")
MAX_SHOWN_BREACHES = 5

RESPONSES = pytest.StashKey[list]()


def pytest_configure(config):
    config.addinivalue_line("markers", "breaks_sums: it plants damage, so the parts of a response may not add up")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    responses = item.stash[RESPONSES] = []
    if folder_of(item) not in CHECKED_FOLDERS or item.get_closest_marker("breaks_sums"):
        return (yield)

    def keep(app, response):
        if response.is_json and (model := find_model(app, response.status_code)) is not None:
            body = response.get_data()
            request = flask.request
            responses.append(
                (
                    f"{request.method} {request.full_path.rstrip('?')}",
                    model,
                    gzip.decompress(body) if response.content_encoding == "gzip" else body,
                    "X-Fields" in request.headers,
                )
            )

    with flask.request_finished.connected_to(keep):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    yield
    fail_on_breaches(item.stash[RESPONSES])


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item):
    yield
    fail_on_breaches(item.stash[RESPONSES])


def find_model(app, status):
    """Return the schema that Swagger documents for the present request and this status, or None."""
    resource = getattr(app.view_functions.get(flask.request.endpoint), "view_class", None)
    contract = getattr(getattr(resource, flask.request.method.lower(), None), "contract", None)
    answer = contract and contract.answers.get(status)
    return answer.shows.model if answer and answer.shows else None


def fail_on_breaches(responses):
    """Examine these responses, and forget them."""
    breaches = []
    seen = set()
    while responses:
        request, model, body, is_masked = responses.pop(0)
        if has_sums(model) and (model.name, body) not in seen:
            seen.add((model.name, body))
            breaches += [f"{request}: {one}" for one in find_breaches(model, json.loads(body), is_masked=is_masked)]
    if breaches:
        heading = "Parts don't add up to their total. If this test plants damage, give it the mark `breaks_sums`."
        pytest.fail("\n".join([heading, *breaches[:MAX_SHOWN_BREACHES]]), pytrace=False)


def find_breaches(model, shown, *, is_masked):
    """Yield what does not add up in an object, and in the objects inside it."""
    for rule in SUMS.get(model.name, ()):
        try:
            yield from (f"{model.name}: {breach}" for breach in rule(shown))
        except KeyError:
            if not is_masked:
                raise
    for name, inner in list_nested_with_sums(model):
        value = shown.get(name) or []
        for entry in value if isinstance(value, list) else [value]:
            yield from find_breaches(inner, entry, is_masked=is_masked)


def has_sums(model):
    return model.name in SUMS or bool(list_nested_with_sums(model))


_nested_with_sums = {}


def list_nested_with_sums(model):
    """Return the names and schemas of the fields in which a rule applies, at any depth."""
    if model.name not in _nested_with_sums:
        items = {name: getattr(field, "container", field) for name, field in model.items()}
        nested = [(name, item.model) for name, item in items.items() if isinstance(item, fields.Nested)]
        _nested_with_sums[model.name] = [(name, inner) for name, inner in nested if has_sums(inner)]
    return _nested_with_sums[model.name]
