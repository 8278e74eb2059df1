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
        "The copy of the hook's follower differs at /stocks/tea"
    ]
