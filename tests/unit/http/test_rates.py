"""Callers from other machines are limited, by access key or by address, and nobody comes in past the proxy."""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING, Any
from unittest.mock import create_autospec
from uuid import uuid4

import pytest

from store_manager.app import create_app
from store_manager.database.connections import Database
from store_manager.http.contexts import EXTENSION
from store_manager.http.rates import FAILURES_AT_ONCE, MAX_CALLERS, Allowance
from store_manager.models.access_keys import KEY, AccessKey
from store_manager.services.access.callers import digest_of, make_secret
from store_manager.settings import Settings

if TYPE_CHECKING:
    from flask import Flask

PROXY, CALLER, NEIGHBOUR = "192.0.2.10", "203.0.113.7", "203.0.113.8"
ENDS_AT = datetime(2999, 1, 1)  # noqa: DTZ001 - as the driver returns it
SECRETS = [make_secret(), make_secret()]


@pytest.fixture
def app() -> Flask:
    """An application that others reach by a proxy; each caller may send one request a second, ten at once."""
    settings = Settings(
        http_trusted_proxies=(f"{PROXY}/32",), http_requests_per_s=1, http_allowed_hosts=("shop.example",)
    )
    app = create_app(settings, create_autospec(Database, instance=True, raw=None, keyspace="store"))
    keys = [
        AccessKey(key_id=uuid4(), name="Marie", role=role, kind=KEY, digest=digest_of(secret), ends_at=ENDS_AT)
        for role, secret in zip(("owner", "viewer"), SECRETS, strict=True)
    ]
    app.extensions[EXTENSION].keys.hold(keys)
    return app


HERE = {"Origin": "https://shop.example", "X-Forwarded-Host": "shop.example", "X-Forwarded-Proto": "https"}


def get(app: Flask, path: str, secret: str = "", caller: str = CALLER, remote: str = PROXY) -> Any:
    headers = {"X-Forwarded-For": caller} | ({"Authorization": f"Bearer {secret}"} if secret else {})
    return app.test_client().get(path, headers=headers, environ_base={"REMOTE_ADDR": remote})


@pytest.mark.usefixtures("clock")
def test_a_key_that_asks_too_often_is_told_when_to_ask_again_and_others_are_answered(app: Flask) -> None:
    answers = [get(app, "/session", SECRETS[0]) for _ in range(11)]

    assert [answer.status_code != 429 for answer in answers] == [True] * 10 + [False]
    assert answers[0].headers["RateLimit-Policy"] == '"requests";q=10;w=10'
    assert answers[0].headers["RateLimit"] == '"requests";r=9;t=1'
    assert (answers[-1].json["code"], answers[-1].headers["Retry-After"]) == ("TOO_MANY_REQUESTS", "1")
    assert get(app, "/session", SECRETS[1]).status_code != 429


@pytest.mark.usefixtures("clock")
def test_wrong_keys_are_answered_429_in_the_end_while_a_valid_one_still_lets_in(app: Flask) -> None:
    statuses = [get(app, "/session", "wrong").status_code for _ in range(FAILURES_AT_ONCE + 2)]

    assert statuses == [401] * FAILURES_AT_ONCE + [429] * 2
    assert get(app, "/session", "wrong", caller=NEIGHBOUR).status_code == 401
    assert get(app, "/session", SECRETS[0]).status_code != 429
    assert get(app, "/session").status_code == 401  # a page that asks before anybody signed in has tried no key


@pytest.mark.usefixtures("clock")
def test_wrong_links_count_as_wrong_keys_and_a_change_without_any_does_not(app: Flask) -> None:
    def post(path: str) -> int:
        headers = {"X-Forwarded-For": CALLER} | HERE
        client, remote = app.test_client(), {"REMOTE_ADDR": PROXY}
        return client.post(path, json={"code": "smk_"}, headers=headers, environ_base=remote).status_code

    assert post("/products") == 401
    assert [post("/session") for _ in range(FAILURES_AT_ONCE + 1)] == [401] * FAILURES_AT_ONCE + [429]


@pytest.mark.usefixtures("clock")
def test_what_a_role_does_not_include_counts_as_well(app: Flask) -> None:
    assert [get(app, "/health", SECRETS[1]).status_code for _ in range(11)] == [403] * 10 + [429]


@pytest.mark.usefixtures("clock")
def test_requests_without_a_key_are_limited_by_address(app: Flask) -> None:
    assert [get(app, "/session").status_code for _ in range(11)] == [401] * 10 + [429]
    assert get(app, "/session", caller=NEIGHBOUR).status_code == 401
    assert get(app, "/session", SECRETS[0]).status_code != 429


def test_probes_and_callers_on_this_machine_are_not_limited(app: Flask) -> None:
    assert {get(app, "/livez").status_code for _ in range(30)} == {200}
    assert 429 not in {get(app, "/session", SECRETS[0], remote="127.0.0.1").status_code for _ in range(30)}


def test_requests_past_the_proxy_are_refused_but_for_probes(app: Flask) -> None:
    refused = get(app, "/session", SECRETS[0], remote=NEIGHBOUR)

    assert (refused.status_code, refused.json["code"]) == (403, "PROXY_BYPASSED")
    assert get(app, "/livez", remote=NEIGHBOUR).status_code == 200


def test_a_service_that_only_this_machine_reaches_limits_nobody(client: Any) -> None:
    answer = client.get("/session", environ_base={"REMOTE_ADDR": "172.17.0.1"})  # the gateway of a container

    assert "RateLimit" not in answer.headers


def test_an_allowance_comes_back_with_time(clock: list[float]) -> None:
    allowance = Allowance(per_s=2, at_once=4)

    assert [allowance.take("a")[0] for _ in range(5)] == [3, 2, 1, 0, -1]
    clock[0] += 0.5
    assert [allowance.take("a")[0] for _ in range(2)] == [0, -1]
    assert allowance.take("a")[1] == pytest.approx(0.5)
    clock[0] += 60
    assert allowance.take("a") == (3, pytest.approx(0.5))


def test_no_more_callers_are_remembered_than_memory_allows(clock: list[float]) -> None:
    allowance = Allowance(per_s=2, at_once=4)
    for caller in range(2 * MAX_CALLERS):
        allowance.take(caller)
        clock[0] += 0.001

    assert len(allowance._whole_s) <= MAX_CALLERS
