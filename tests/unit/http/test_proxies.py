"""What proxies forward counts if the settings name them, and web pages of named origins may call the API."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from unittest.mock import create_autospec

import pytest

from store_manager.app import create_app
from store_manager.controllers.system.health import LIFE, _Alive
from store_manager.database.connections import Database
from store_manager.errors import OutcomeUnknown
from store_manager.http import problems
from store_manager.http.operations import answer
from store_manager.http.proxies import behind as behind_proxies
from store_manager.settings import Settings

if TYPE_CHECKING:
    from flask.testing import FlaskClient

PROXY, CALLER = "192.0.2.10", "203.0.113.7"
FORWARDED = {
    "X-Forwarded-For": CALLER,
    "X-Forwarded-Host": "shop.example",
    "X-Forwarded-Proto": "https",
    "X-Forwarded-Prefix": "/store/",
}
PAGE = "https://till.example"


@pytest.fixture(scope="module")
def behind() -> FlaskClient:
    """A caller of an application that knows a proxy and the origin of a web page."""
    settings = Settings(
        http_trusted_proxies=(f"{PROXY}/32",), http_allowed_hosts=("shop.example",), http_allowed_origins=(PAGE,)
    )
    return create_app(settings, create_autospec(Database, instance=True, raw=None, keyspace="store")).test_client()


def forwarded(remote: str, **headers: str) -> dict[str, Any]:
    environ = {"REMOTE_ADDR": remote, "SCRIPT_NAME": "", "wsgi.url_scheme": "http", "HTTP_HOST": "store:5000"}
    environ |= {f"HTTP_{name.upper()}": value for name, value in headers.items()}
    behind_proxies(("192.0.2.0/28", "fd00::1"), lambda *_: [])(environ, None)
    return environ


def test_a_named_proxy_tells_who_asked_for_what() -> None:
    told = forwarded(
        PROXY, x_forwarded_for=CALLER, x_forwarded_host="a.example", x_forwarded_proto="https", x_forwarded_prefix="/a/"
    )
    assert (told["REMOTE_ADDR"], told["HTTP_HOST"]) == (CALLER, "a.example")
    assert (told["wsgi.url_scheme"], told["SCRIPT_NAME"]) == ("https", "/a")


def test_nobody_else_is_believed() -> None:
    told = forwarded(CALLER, x_forwarded_for="127.0.0.1", x_forwarded_host="a.example", x_forwarded_proto="https")
    assert (told["REMOTE_ADDR"], told["HTTP_HOST"], told["wsgi.url_scheme"]) == (CALLER, "store:5000", "http")


@pytest.mark.parametrize(
    ("remote", "given", "caller"),
    [
        (PROXY, f"127.0.0.1, {CALLER}", CALLER),
        (PROXY, f"127.0.0.1, {CALLER}, 192.0.2.11", CALLER),
        (f"::ffff:{PROXY}", CALLER, CALLER),
        ("fd00::1", CALLER, CALLER),
        (PROXY, "192.0.2.12, 192.0.2.11", "192.0.2.12"),
        (PROXY, "", PROXY),
    ],
)
def test_the_caller_is_the_last_address_that_is_no_proxy(remote: str, given: str, caller: str) -> None:
    assert forwarded(remote, x_forwarded_for=given)["REMOTE_ADDR"] == caller


@pytest.mark.parametrize("prefix", ["//evil.example", "/a/../b?c", "store", '/"><script>', "/"])
def test_a_prefix_that_is_no_plain_path_is_ignored(prefix: str) -> None:
    assert forwarded(PROXY, x_forwarded_prefix=prefix)["SCRIPT_NAME"] == ""


def test_links_lead_through_the_path_under_which_the_proxy_offers_the_api(behind: FlaskClient) -> None:
    def get(path: str) -> Any:
        return behind.get(path, headers=FORWARDED, environ_base={"REMOTE_ADDR": PROXY})

    assert get("/nowhere").json["type"] == "/store/problems/ROUTE_NOT_FOUND"
    assert get("/swagger.json").json["basePath"] == "/store"
    assert behind.get("/swagger.json").json["basePath"] == "/"
    assert 'data-url="/store/swagger.json"' in get("/swagger").text
    assert 'src="/store/static/ring/ring.js"' in get("/ring").text
    assert 'href="/store/"' in get("/ring").text


def test_the_header_location_leads_through_that_path_too(behind: FlaskClient) -> None:
    with behind.application.test_request_context(base_url="http://localhost/store"):
        problem: Any = problems.handle(OutcomeUnknown("Who knows?", location="/stocks/1"))
        assert problem.headers["Location"] == problem.json["location"] == "/store/stocks/1"
        assert answer(LIFE, _Alive(), location="/users/1").headers["Location"] == "/store/users/1"


def test_a_page_of_a_named_origin_may_call_and_read(behind: FlaskClient) -> None:
    preflight = behind.options("/products", headers={"Origin": PAGE, "Access-Control-Request-Method": "POST"})
    assert preflight.status_code == 200
    assert preflight.headers["Access-Control-Allow-Origin"] == PAGE
    assert "POST" in preflight.headers["Access-Control-Allow-Methods"]
    assert {"Authorization", "If-Match", "Idempotency-Key"} <= allowed(preflight, "Allow-Headers")
    missing = behind.get("/nowhere", headers={"Origin": PAGE})
    assert missing.headers["Access-Control-Allow-Origin"] == PAGE
    assert {"ETag", "Location", "Retry-After"} <= allowed(missing, "Expose-Headers")
    assert "Origin" in missing.headers.getlist("Vary")


def allowed(response: Any, name: str) -> set[str]:
    return set(response.headers[f"Access-Control-{name}"].split(", "))


@pytest.mark.parametrize("origin", ["https://evil.example", "null", f"{PAGE}.evil.example", f"{PAGE}:444"])
def test_pages_of_other_origins_learn_nothing(behind: FlaskClient, client: FlaskClient, origin: str) -> None:
    for caller in (behind, client):
        preflight = caller.options("/products", headers={"Origin": origin, "Access-Control-Request-Method": "GET"})
        assert not [name for name in preflight.headers.keys() if name.startswith("Access-Control")]  # noqa: SIM118
