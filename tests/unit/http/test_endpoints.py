"""`endpoint` reads from a method what `operation` has to be told."""

import pytest
from flask_restx import Namespace

from store_manager.http import operations
from store_manager.http.operations import Answer, Contract, endpoint

ANSWERS = {204: Answer("Done")}


def get(self, shelf_id): ...
def post(self, body, key): ...
def patch(self, shelf_id, version): ...
def delete(self, shelf_id): ...


@pytest.mark.parametrize(
    ("method", "given", "derived"),
    [
        (get, {}, {}),
        (post, {}, {"writes": True, "keyed": True}),
        (post, {"writes": False}, {"keyed": True}),
        (patch, {}, {"writes": True, "if_match": True}),
        (delete, {}, {"writes": True}),
    ],
)
def test_the_method_shows_whether_it_writes_and_takes_a_key_or_a_version(monkeypatch, method, given, derived):
    monkeypatch.setattr(operations, "NEEDS", {})
    declared = endpoint(Namespace("shelves"), "use_shelf", ANSWERS, needs="clerk", **given)(method)
    assert declared.contract == Contract("use_shelf", ANSWERS, needs="clerk", **derived)
