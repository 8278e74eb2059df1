"""Slow clients keep nobody waiting: a request is received before its turn, and silent clients are cut off."""

from __future__ import annotations

import json
import os
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from io import BytesIO
from typing import TYPE_CHECKING, Any
from unittest.mock import Mock

import pytest
from werkzeug.wsgi import ClosingIterator

from store_manager.hosting.server import buffering
from store_manager.hosting.server import main as server
from store_manager.hosting.server.buffering import Turns, take_turns
from store_manager.hosting.server.sockets import cut_off_if_silent
from store_manager.http.overload import make_refuser
from store_manager.settings import Settings
from tests.support.waiting import PATIENCE_S, until

if TYPE_CHECKING:
    from collections.abc import Iterator


class SlowBody:
    """A body that arrives when the test says so."""

    def __init__(self) -> None:
        self.may_arrive = threading.Event()

    def read(self, size: int) -> bytes:
        assert self.may_arrive.wait(10)
        return b"{}"[:size]


@pytest.fixture
def patient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let requests wait for a turn as long as a busy machine needs."""
    monkeypatch.setattr(buffering, "BURST_S", 30.0)
    monkeypatch.setattr(buffering, "OVERLOAD_WAIT_S", 30.0)


def refuse(*_: Any) -> list[bytes]:
    return [b"refused"]


def test_requests_whose_body_is_still_to_come_take_no_turn() -> None:
    answer = take_turns(
        lambda environ, _: ClosingIterator([environ["wsgi.input"].read()]), refuse, turns=3, max_body_bytes=10
    )
    body, answers = SlowBody(), []
    waiting = [
        threading.Thread(target=lambda: answers.append(answer({"CONTENT_LENGTH": "2", "wsgi.input": body}, None)))
        for _ in range(3)
    ]
    for one in waiting:
        one.start()
    assert answer({"wsgi.input": BytesIO()}, None) == [b""]
    body.may_arrive.set()
    for one in waiting:
        one.join()
    assert answers == [[b"{}"]] * 3


@pytest.mark.usefixtures("patient")
def test_no_more_requests_than_turns_are_answered_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    turns, started, go_on = Turns(4), [], threading.Event()
    monkeypatch.setattr(buffering, "Turns", lambda _count: turns)

    def work(*_: Any) -> list[bytes]:
        started.append(True)
        assert go_on.wait(PATIENCE_S)
        raise ValueError("even a failed one gives its turn back")

    answer = take_turns(work, refuse, turns=4, max_body_bytes=10)
    with ThreadPoolExecutor(8) as pool:
        calls = [pool.submit(answer, {}, None) for _ in range(8)]
        until(lambda: len(started) + len(turns._waiting) == 8)
        at_once = len(started)
        go_on.set()
    assert at_once == 4
    assert [type(call.exception()) for call in calls] == [ValueError] * 8


@pytest.mark.usefixtures("patient")
def test_beyond_the_turns_and_as_many_that_wait_requests_are_refused_at_once_but_no_probe() -> None:
    go_on = threading.Event()

    def work(environ: dict[str, Any], _: Any) -> Any:
        if environ is order:
            assert go_on.wait(10)
        return ClosingIterator([b"done"])

    order = {"PATH_INFO": "/orders"}
    answer, answers = take_turns(work, refuse, turns=2, max_body_bytes=10), []
    callers = [threading.Thread(target=lambda: answers.append(answer(order, None))) for _ in range(5)]
    for one in callers:
        one.start()
    until(lambda: answers == [[b"refused"]])
    assert answer({"PATH_INFO": "/livez"}, None) == [b"done"]
    go_on.set()
    for one in callers:
        one.join()
    assert sorted(answers) == [[b"done"]] * 4 + [[b"refused"]]


@pytest.mark.usefixtures("patient")
@pytest.mark.parametrize(
    "urgent",
    ["POST /orders/1/payment", "POST /orders/1/fulfilment", "POST /orders/1/cancellations", "DELETE /orders/1"],
)
def test_in_an_overload_new_orders_are_refused_and_those_with_stock_are_finished_first(
    monkeypatch: pytest.MonkeyPatch, urgent: str
) -> None:
    turns, served = Turns(1), []
    monkeypatch.setattr(buffering, "Turns", lambda _count: turns)
    monkeypatch.setattr(buffering, "URGENT_WAIT_S", PATIENCE_S)
    answer = take_turns(lambda environ, _: served.append(environ["call"]) or [], refuse, turns=1, max_body_bytes=10)

    def send(call: str) -> Any:
        return answer(dict(zip(("REQUEST_METHOD", "PATH_INFO"), call.split(), strict=True), call=call), None)

    assert turns.take()
    with ThreadPoolExecutor(2) as pool:
        pool.submit(send, "POST /orders")
        until(lambda: turns._waiting)
        assert send("POST /orders") == send("POST /sales") == send("POST /orders/1/repeat") == [b"refused"]
        finishing = pool.submit(send, urgent)
        until(lambda: turns._urgent or finishing.done())
        turns.give_back()
    assert served == [urgent, "POST /orders"]


def test_every_urgent_request_is_a_call_of_the_api(store_app: Any) -> None:
    calls = {f"{method} {rule.rule}" for rule in store_app.url_map.iter_rules() for method in rule.methods}
    assert len([one for one in calls if buffering.FINISHES_ORDER.fullmatch(one)]) == 4


@pytest.mark.usefixtures("patient")
def test_when_no_turn_has_been_free_for_a_while_hardly_any_request_may_wait(clock: list[float]) -> None:
    turns, waited = Turns(16), []
    assert all(turns.take() for _ in range(16))
    clock[0] += 60
    waiting = [threading.Thread(target=lambda: waited.append(turns.take())) for _ in range(16)]
    for one in waiting:
        one.start()
    until(lambda: waited == [False] * 14)
    for _ in range(2):
        turns.give_back()
    for one in waiting:
        one.join()
    assert waited == [False] * 14 + [True] * 2


@pytest.mark.usefixtures("clock")
def test_while_requests_are_refused_none_waits_long_before_it_is_refused_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(buffering, "BURST_S", 30.0)
    turns = Turns(1)
    assert turns.take()
    waiting = threading.Thread(target=turns.take)
    waiting.start()
    until(lambda: turns._waiting)
    assert not turns.take()  # the burst is over
    turns.give_back()
    waiting.join()
    lock = Mock(acquire=Mock(return_value=False))
    monkeypatch.setattr(buffering, "threading", Mock(Lock=lambda: lock))
    assert not turns.take()
    lock.acquire.assert_called_with(timeout=buffering.OVERLOAD_WAIT_S)


@pytest.mark.usefixtures("patient")
def test_after_a_quiet_time_a_burst_may_wait_again(clock: list[float]) -> None:
    turns, waited = Turns(1), []
    clock[0] += 3600
    assert turns.take()
    waiting = threading.Thread(target=lambda: waited.append(turns.take()))
    waiting.start()
    turns.give_back()
    waiting.join()
    assert waited == [True]


@pytest.mark.parametrize(("late_s", "at_once"), [(0.01, buffering.MIN_TURNS), (0, 32)])
def test_in_an_overload_fewer_are_answered_at_once_if_their_threads_wait_for_the_processor(
    clock: list[float], late_s: float, at_once: int
) -> None:
    turns = Turns(32)
    for _ in range(100):
        turns._adapt(late_s)
    assert all(turns.take() for _ in range(32))  # nobody was refused yet
    clock[0] += 60
    turns._waiting.extend([threading.Lock()] * 4)
    assert not turns.take()
    turns._waiting.clear()
    for _ in range(32):
        turns.give_back()
    assert all(turns.take() for _ in range(at_once))
    turns._waiting.extend([threading.Lock()] * 4)
    assert not turns.take()


def test_an_overload_ends_while_those_at_work_only_wait_for_the_database(clock: list[float]) -> None:
    turns = Turns(8)
    for _ in range(8):
        turns._adapt(0.01)
    turns._refused_s = clock[0]
    assert all(turns.take() for _ in range(8))
    assert not turns.take()


def test_a_refusal_says_when_to_try_again_as_every_problem_does() -> None:
    told: dict[str, Any] = {}
    [body] = make_refuser(Settings())({}, lambda status, headers: told.update(headers, status=status))
    assert (told["status"][:3], told["Retry-After"], json.loads(body)["code"]) == ("503", "1", "OVERLOADED")


@pytest.fixture
def pair() -> Iterator[tuple[socket.socket, socket.socket, int]]:
    """A client, the server's side of its connection, and the server's port."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        with socket.create_connection(("127.0.0.1", port)) as client:
            accepted, _ = listener.accept()
            with accepted:
                yield client, accepted, port


@pytest.mark.skipif(not hasattr(socket, "TCP_INFO"), reason="only Linux tells when a connection was last used")
def test_a_client_that_stops_in_the_middle_of_a_request_is_cut_off_but_can_be_answered(
    pair: tuple[socket.socket, socket.socket, int],
) -> None:
    client, accepted, port = pair
    client.sendall(b"half")
    assert accepted.recv(4) == b"half"
    cut_off_if_silent(accepted.fileno(), port, 60)
    cut_off_if_silent(accepted.fileno(), port + 1, 0)
    accepted.settimeout(0)
    with pytest.raises(BlockingIOError):
        accepted.recv(1)
    until(lambda: cut_off_if_silent(accepted.fileno(), port, 0.02) or is_at_its_end(accepted))
    accepted.sendall(b"408")
    assert client.recv(3) == b"408"


def is_at_its_end(connection: socket.socket) -> bool:
    try:
        return connection.recv(1) == b""
    except BlockingIOError:
        return False


@pytest.mark.skipif(not hasattr(socket, "TCP_INFO"), reason="only Linux tells when a connection was last used")
def test_a_connection_that_waits_for_its_next_request_is_kept(pair: tuple[socket.socket, socket.socket, int]) -> None:
    client, accepted, port = pair
    accepted.settimeout(0)
    for _ in range(2):  # one that was never used, and one after its first answer
        time.sleep(0.05)
        cut_off_if_silent(accepted.fileno(), port, 0.02)
        assert not is_at_its_end(accepted)
        client.sendall(b"request")
        until(lambda: os.read(accepted.fileno(), 7) == b"request")
        time.sleep(0.02)  # the kernel counts in steps of some milliseconds
        accepted.sendall(b"answer")


def test_idle_connections_are_kept_longer_than_proxies_keep_them() -> None:
    assert server._make_server(Settings(), "127.0.0.1").http1_settings.header_read_timeout > 75_000
