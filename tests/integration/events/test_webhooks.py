"""Webhooks, received on loopback and verified by the `standardwebhooks` package."""

import ssl
from contextlib import ExitStack
from dataclasses import replace
from datetime import timedelta
from uuid import UUID

import pytest
from standardwebhooks import Webhook

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import commits, metadata
from store_manager.services.common import restores
from store_manager.services.events import http_sender
from store_manager.services.events.deliveries import Deliveries
from tests.support.certificates import make_certificate
from tests.support.counters import Counter, new_item
from tests.support.locations import limit_caller
from tests.support.receivers import advance_feed, receiving, skip_earlier_events
from tests.support.waiting import until

LOOPBACK = ("127.0.0.1",)


@pytest.fixture(scope="module")
def owner(settings, database):
    return Counter(create_app(replace(settings, webhook_private_hosts=LOOPBACK), database))


@pytest.fixture
def add(owner):
    """Adds a webhook with a receiver of its own."""
    skip_earlier_events()
    commits.take()
    with ExitStack() as stack:

        def add_one(certificate=None, **body):
            receiver = stack.enter_context(receiving(certificate))
            hook = owner.call("POST", "/webhooks", url=receiver.url, **body)
            receiver.id, receiver.secret, receiver.path = (
                UUID(hook["webhook_id"]),
                hook["secret"],
                f"/webhooks/{hook['webhook_id']}",
            )
            stack.callback(owner.send, "DELETE", receiver.path)
            return receiver

        yield add_one


def take(receiver):
    messages = [Webhook(receiver.secret).verify(body, headers) for headers, body in receiver.requests]
    receiver.requests.clear()
    return messages


def ids_in(receiver):
    return {event["id"] for message in take(receiver) for event in message["events"]}


def run_pass(receiver):
    deliveries = Deliveries(LOOPBACK)
    deliveries.start_passes()
    deliveries.join(receiver.id)


def test_an_event_comes_at_once_and_again_in_the_pass_while_another_endpoint_hangs(owner, add):
    hanging, receiver = add(), add(kinds=["order"])
    hanging.is_free.clear()
    sale, deliveries = owner.sell(new_item()), Deliveries(LOOPBACK)
    deliveries.send_committed()
    deliveries.join(receiver.id)
    assert ids_in(receiver) == {sale["order_id"]}
    advance_feed()
    deliveries.start_passes()
    deliveries.join(receiver.id)
    assert ids_in(receiver) == {sale["order_id"]}
    until(lambda: len(hanging.requests) == 2)
    hanging.is_free.set()
    deliveries.join(hanging.id)
    run_pass(receiver)
    assert take(receiver) == []
    assert receiver.secret not in owner.send("GET", "/webhooks").text + owner.send("GET", receiver.path).text


def test_a_failed_delivery_is_repeated_with_growing_pauses_then_paused_then_resumed(owner, add, travel):
    receiver = add()
    receiver.status = 307
    key = new_item()["product_id"]
    advance_feed()
    start, attempts = clocks.now(), []
    for seconds in (0, 4, 5, 10, 19, 20, 39, 4 * 86400, 5 * 86400):
        with travel.to(start + timedelta(seconds=seconds)):
            run_pass(receiver)
            attempts.append(len(receiver.requests))
    assert attempts == [1, 1, 2, 3, 3, 4, 4, 5, 5]
    assert len({headers["webhook-id"] for headers, _ in receiver.requests}) == 1
    shown = owner.call("GET", receiver.path)
    assert (shown["state"], shown["last_error"]) == (
        "PAUSED",
        "The endpoint responded with 307, and redirects are not followed",
    )
    receiver.status, receiver.requests = 200, []
    assert owner.call("POST", f"{receiver.path}/resumption")["state"] == "ACTIVE"
    run_pass(receiver)
    assert ids_in(receiver) == {key}


def test_a_restore_pauses_a_webhook_and_its_endpoint_is_told_of_the_gap(owner, add):
    receiver, deliveries = add(), Deliveries(LOOPBACK)
    restores.record()
    try:
        new_item()
        advance_feed()
        deliveries.send_committed()
        deliveries.join(receiver.id)
        run_pass(receiver)
        assert (owner.call("GET", receiver.path)["state"], take(receiver)) == ("PAUSED_BY_RESTORE", [])
        owner.call("POST", f"{receiver.path}/resumption")
        run_pass(receiver)
        assert [one["type"] for one in take(receiver)] == ["store.reset"]
    finally:
        metadata.record(restores.RESTORED, "")


def test_a_host_is_checked_when_it_is_added_and_for_each_message(api, owner, add, monkeypatch):
    receiver = add()
    assert owner.call("POST", f"{receiver.path}/test") == {"delivered": True, "error": None}
    assert [one["type"] for one in take(receiver)] == ["store.test"]
    assert "not public" in api.call("POST", f"{receiver.path}/test")["error"]  # this server lists no private host
    monkeypatch.setattr(http_sender, "resolve", lambda _: ["127.0.0.1"])
    for url in (f"http://shop.test:{receiver.server_port}/", "ftp://shop.test/", "http://a:b@shop.test/", "http://"):
        assert api.call("POST", "/webhooks", status=400, url=url)["errors"][0]["param"] == "url"
    assert receiver.requests == []
    with monkeypatch.context() as planted:
        limit_caller(planted, "north")
        owner.call("POST", "/webhooks", status=403, url=receiver.url)


def test_https_needs_a_trusted_certificate_of_the_host(owner, add, tmp_path, monkeypatch):
    right, other = add(make_certificate(tmp_path, "right")), add(make_certificate(tmp_path, "other", "127.0.0.2"))
    assert "certificate verify failed" in owner.call("POST", f"{right.path}/test")["error"]
    trusted = "".join(path.read_text() for path in tmp_path.glob("*.crt"))
    monkeypatch.setattr(http_sender, "_tls", lambda: ssl.create_default_context(cadata=trusted))
    assert "mismatch" in owner.call("POST", f"{other.path}/test")["error"]
    assert owner.call("POST", f"{right.path}/test")["delivered"]
    assert ([one["type"] for one in take(right)], take(other)) == (["store.test"], [])


def test_only_addresses_of_the_internet_are_public():
    inner = "127.0.0.1 10.1.2.3 169.254.1.1 100.64.0.1 0.1.2.3 224.0.0.1 ::1 fd00::1 fec0::1"
    inner += " ::ffff:10.0.0.1 2002:a00:1:: 64:ff9b::a00:1"
    assert [one for one in (*inner.split(), "93.184.216.34", "2606:2800::1") if http_sender.is_public(one)] == [
        "93.184.216.34",
        "2606:2800::1",
    ]


def test_openapi_describes_the_message(owner):
    document = owner.call("GET", "/openapi.json")
    assert "WebhookMessage" in str(document["paths"]["/webhooks"]["post"]["callbacks"])
    assert document["components"]["schemas"]["WebhookMessage"]["properties"].keys() == {"type", "timestamp", "events"}
