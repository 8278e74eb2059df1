"""Only callers who know the service by a name of its own are answered: not a web page that borrows its address."""

from __future__ import annotations

from typing import Any
from unittest.mock import create_autospec

import pytest

from store_manager.app import create_app
from store_manager.database.connections import Database
from store_manager.http.hosts import is_allowed
from store_manager.settings import Settings

OPEN = Settings(http_host="0.0.0.0", http_published_on_loopback=True)
NAMED = Settings(http_allowed_hosts=("Store.Example", "192.0.2.7"))


@pytest.mark.parametrize("path", ["/", "/products", "/livez", "/nowhere", "/swagger.json", "/ring"])
def test_a_page_that_lets_its_own_name_point_here_is_refused(client: Any, path: str) -> None:
    response = client.get(path, headers={"Host": "evil.example:5000"})

    assert (response.status_code, response.json["code"]) == (421, "HOST_NOT_ALLOWED")
    assert "evil.example" in response.json["detail"]


@pytest.mark.parametrize(
    "header",
    ["localhost", "LOCALHOST:5000", "localhost.", "127.0.0.1:5000", "127.0.8.100", "[::1]:5000", "[::1]", ""],
)
def test_callers_on_this_machine_are_answered(header: str) -> None:
    assert is_allowed(header, Settings())
    assert is_allowed(header, OPEN)


@pytest.mark.parametrize(
    "header",
    [
        *("127.0.0.1.evil.example", "localhost.evil.example", "evil.example", "127.0.0.1, evil.example", "store"),
        *("192.0.2.8", "evil@127.0.0.1", "[::1].evil.example", "[evil.example]", "*", "é"),
    ],
)
def test_names_that_only_look_like_this_machine_are_refused(header: str) -> None:
    assert not is_allowed(header, Settings())
    assert not is_allowed(header, NAMED)


def test_a_service_that_listens_on_every_address_is_probed_by_any_and_by_no_other_name() -> None:
    assert is_allowed("10.1.2.3:5000", OPEN)
    assert is_allowed("[fd00::1]:5000", OPEN)
    assert not is_allowed("evil.example", OPEN)


def test_names_of_the_settings_are_answered_and_a_star_allows_all() -> None:
    assert is_allowed("store.example:443", NAMED)
    assert is_allowed("192.0.2.7", NAMED)
    assert is_allowed("evil.example", Settings(http_allowed_hosts=("*",)))
    assert is_allowed("shop.lan", Settings(http_host="shop.lan", http_published_on_loopback=True))


def test_a_name_that_is_allowed_reaches_the_api() -> None:
    app = create_app(NAMED, create_autospec(Database, instance=True, raw=None, keyspace="store"))

    assert app.test_client().get("/livez", headers={"Host": "store.example"}).status_code == 200
