"""The event feed and webhooks."""

from store_manager import clocks
from store_manager.dao import webhooks as webhook_rows
from store_manager.services.events import feed, http_sender
from tests.support.effects import Call, case
from tests.support.servers.webhook_receivers import advance_feed, skip_earlier_events


@case("list_events")
def list_events(shop):
    skip_earlier_events()
    cursor = feed.read(None).next
    shop.product()
    shop.product()
    advance_feed()
    return [
        Call(f"/events?after={cursor}", None, {"?limit": 1, "?after": feed.read(None).next}, only=("events",)),
        Call("/events", None, {"?since": f"{clocks.now().isoformat()}Z"}, only=("events",)),
    ]


@case("create_webhook")
def create_webhook(shop):
    shop.callback(setattr, http_sender, "resolve", http_sender.resolve)
    shop.callback(lambda: [webhook_rows.delete(one) for one in webhook_rows.list_all()])
    http_sender.resolve = lambda _: []
    vary = {"url": "https://other.test/", "kinds": ["STOCK"]}
    return Call("/webhooks", {"url": "https://shop.test/"}, vary, only=("url", "kinds"))
