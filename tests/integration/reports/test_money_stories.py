"""Every report equals what people handed over and got back. `STORY_SEED=2` tells another story."""

import os
import re

from tests.support.stateful import money_stories

MONEY_FIELDS = {"till", "method", "payments", "refund", "fee", "counted", "balance"}
MONEY_PATHS = re.compile(r"/(voids|write-offs|payments|cash-movements|closings)\b")


def name_route(app, method, path):
    rule, _ = app.url_map.bind("").match(path.partition("?")[0], method, return_rule=True)
    return method, re.sub(r"<(?:\w+:)?(\w+)>", r"{\1}", rule.rule)


def list_money_writes(app):
    """Return the writes of Swagger whose path or body tells of money."""
    swagger, found = app.test_client().get("/swagger.json").json, set()
    for path, item in swagger["paths"].items():
        for method in item.keys() & {"post", "put", "patch", "delete"}:
            bodies = (one["schema"].get("$ref", "") for one in item[method].get("parameters", ()) if "schema" in one)
            body = swagger["definitions"].get(next(bodies, "").rpartition("/")[2], {})
            if MONEY_PATHS.search(path) or MONEY_FIELDS & body.get("properties", {}).keys():
                found.add((method.upper(), path))
    return {(method, path) for method, path in found if not path.endswith("/preview") and "/restore/" not in path}


def test_each_report_equals_what_changed_hands_through_crashes(app, database, settings, travel):
    shop = money_stories.play(app, database, settings, travel, seed=int(os.environ.get("STORY_SEED", "1")), steps=40)

    assert {*money_stories.ACTIONS, "crash"} - (+shop.seen).keys() == set()
    assert list_money_writes(app) - {name_route(app, *request) for request in shop.requests} == set()
