"""The followers of the chaos run notice a missing event."""

import threading
from types import SimpleNamespace

from benchmarks.histories import followers
from benchmarks.histories.clients import Reply


def test_a_planted_gap_is_caught(monkeypatch):
    monkeypatch.setattr(followers, "POLL_S", 0)
    stock, event = {"quantity": 5}, {"kind": "STOCK", "id": "tea", "location": "main"}
    server = SimpleNamespace(send=lambda *_: Reply(200, dict(stock)))

    def deliver(follower):
        stopped.clear()
        follower.run(stopped)

    stopped = threading.Event()
    whole, holed = (followers.Follower(name, [server], lambda _: stopped.set() or [event]) for name in ("feed", "hook"))
    deliver(whole)
    deliver(holed)
    assert followers.find_gaps([whole, holed], server, ["/stocks/tea"], 0) == []
    stock["quantity"] = 4
    deliver(whole)
    assert followers.find_gaps([whole, holed], server, [], 0) == [
        "The copy of the hook's follower differs at /stocks/tea, in quantity"
    ]


def test_what_an_order_shows_of_its_stock_and_its_customer_needs_no_event(monkeypatch):
    monkeypatch.setattr(followers, "POLL_S", 0)
    order = {"status": "PAID", "waiting": None, "customer_name": None}  # read while a node was frozen
    server, stopped = SimpleNamespace(send=lambda *_: Reply(200, dict(order))), threading.Event()
    follower = followers.Follower("feed", [server], lambda _: stopped.set() or [{"kind": "ORDER", "id": "7"}])
    follower.run(stopped)
    order.update(waiting=True, customer_name="Zoé")
    assert followers.find_gaps([follower], server, [], 0) == []
    order.update(status="FULFILLED")
    assert followers.find_gaps([follower], server, [], 0) == [
        "The copy of the feed's follower differs at /orders/7, in status"
    ]
