"""The follower of the guide keeps a copy of a running store."""

import json
import re
import threading
from pathlib import Path

from werkzeug.serving import make_server

from tests.support.servers.webhook_receivers import advance_feed, skip_earlier_events
from tests.support.shop.catalogues import create
from tests.support.shop.sale_items import new_item

GUIDE = Path(__file__).parents[3] / "docs" / "how-to" / "connect-a-web-shop.md"


def test_the_guide_s_follower_copies_the_store_and_follows_it(app, api, monkeypatch, tmp_path):
    source, follower = re.search(r"```python\n(.*?)```", GUIDE.read_text(encoding="utf-8"), re.DOTALL)[1], {}
    assert len(source.splitlines()) <= 100
    exec(source, follower)
    sold, retired = new_item(on_hand=4), new_item()
    pack, stopped = (create(api, pack_of=one["product_id"], pack_units=2)["product_id"] for one in (sold, retired))
    skip_earlier_events()
    with make_server("127.0.0.1", 0, app) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        monkeypatch.setenv("STORE_URL", f"http://127.0.0.1:{server.port}")
        monkeypatch.chdir(tmp_path)

        def update():
            advance_feed()
            follower["update"]()
            return {key: one["available"] for key, one in json.loads(follower["COPY"].read_text())["products"].items()}

        try:
            assert update() == {sold["product_id"]: 4, pack: 2, retired["product_id"]: 50, stopped: 25}
            api.sell(sold)
            api.send("DELETE", f"/products/{retired['product_id']}")
            assert update() == {sold["product_id"]: 3, pack: 1}
            api.call("POST", f"/products/{retired['product_id']}/restoration")
            assert update()[stopped] == 25
        finally:
            server.shutdown()
