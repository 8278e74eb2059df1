"""Freezes stores: `python -m tests.support.formats.freezing NAME...`, with the names of `releases.HISTORIES`.

It needs the history of the repository and Chromium, and uses the node of `make retest`.
"""

import gzip
import json
import re
import socket
import sys
from base64 import b64decode, b64encode
from contextlib import ExitStack, closing
from dataclasses import asdict, replace
from datetime import timedelta
from http import HTTPStatus
from pathlib import Path
from tempfile import TemporaryDirectory, gettempdir

import click

from store_manager import clocks
from store_manager.database.connections import open_database
from tests.support.database import kept_node
from tests.support.database.cassandra_fixtures import settings_for
from tests.support.formats import keyspace_copies, old_tills
from tests.support.formats.frozen_stores import FrozenStore
from tests.support.formats.old_servers import ROOT, OldRelease
from tests.support.formats.releases import HISTORIES, is_at_least
from tests.support.formats.story import Story
from tests.support.waiting import PATIENCE_S, until

FIRST_DAY, UPGRADE_DAY = 35, 20
"""In days before the freeze."""
DOWNTIME = timedelta(seconds=40)
"""Longer than `ORDER_PENDING_LIMIT_S`, so that recovery is due."""
BACKUPS = "backups"


def freeze(name, parent, settings, session):
    history = HISTORIES[name]
    story = Story()
    server = OldRelease(history.release, parent, settings)
    first = OldRelease(history.upgraded_from, parent, settings) if history.upgraded_from else server
    newest = OldRelease(history.synced_by, parent, settings) if history.synced_by else server

    first.run("schema", "sync", clock=FIRST_DAY)
    with first.serving(FIRST_DAY) as story.server:
        story.open_shop()
    if history.upgraded_from:
        server.run("schema", "sync", "--servers-stopped", clock=UPGRADE_DAY)
        server.run("audit", "--finish-upgrade", clock=UPGRADE_DAY)

    with ExitStack() as browser:
        till = browser.enter_context(old_tills.opened(server)) if history.has_till else None
        storage = live_last_day(story, server, newest, till)
        opened_at = (clocks.now() + DOWNTIME).isoformat()
        schema = keyspace_copies.describe(session, settings.cassandra_keyspace)
        rows = keyspace_copies.copy_rows(session, settings.cassandra_keyspace)
        backups = back_up(newest) if history.has_backup else {}

        recovered = server.run("recover", clock=opened_at).splitlines()
        server.run("audit", clock=opened_at)
        with server.serving(opened_at):
            shown = show(server, story.list_addresses(*find_period()))
            delivery = deliver(story, till) | {"storage": storage} if till else None
            replayed = list_replayed(server, story.keyed)
    return FrozenStore(name, opened_at, schema, rows, backups, story.ids, recovered, shown, replayed, delivery)


def live_last_day(story, server, newest, till):
    """End with crashes, and return what the till has stored offline."""
    with server.serving() as story.server:
        show(server, story.list_sums(*find_period()))  # a report stores the sums of past days
        story.trade()
        if newest is not server:
            newest.run("schema", "sync")
        if is_at_least(newest.release, "1.2.0"):
            newest.run("recover")  # an increment needs a position in the feed
            back_up(newest)
        story.trade_late()
        storage = till.sell_offline() if till else None
        story.crash()
    return storage


def find_period():
    today = clocks.now().date()
    return today - timedelta(days=FIRST_DAY + 1), today


def back_up(release):
    """Make a backup, which is an increment if the release can make one. Return all files so far."""
    folder = release.folder / BACKUPS
    folder.mkdir(exist_ok=True)
    release.run("backup", BACKUPS, BACKUP_INCREMENTS="always")
    return {file.name: b64encode(file.read_bytes()).decode() for file in sorted(folder.iterdir())}


def show(server, paths):
    def get(path):
        response = server.send("GET", path)
        if response.status_code == HTTPStatus.SERVICE_UNAVAILABLE:  # a report goes on in the background
            return None
        assert response.ok, (path, response.text)
        return response.json() if "json" in response.headers["Content-Type"] else response.content.decode()

    return {path: until(lambda path=path: get(path), path) for path in paths}


def deliver(story, till):
    """Let the till deliver its sales to its own release, and return the requests and the booked orders."""
    requests = till.deliver()
    movements = story.call("GET", f"/stocks/{story.ids['TILL']}/movements")["movements"]
    paths = {f"/orders/{movement['order_id']}" for movement in movements if movement.get("order_id")}
    return {"requests": requests, "orders": show(story.server, sorted(paths))}


def list_replayed(server, requests):
    responses = [(request, server.send("POST", **request)) for request in requests]
    return [
        request | {"status": response.status_code}
        for request, response in responses
        if response.headers.get("Idempotency-Replayed") == "true"
    ]


def require_anonymous(store):
    """Refuse a store that names this machine or one of its folders."""
    backups = [gzip.decompress(b64decode(file)).decode() for file in store.backups.values()]
    text = json.dumps(asdict(replace(store, backups=backups)))
    for private in (socket.gethostname(), gettempdir(), str(ROOT), str(Path.home())):
        found = re.search(rf"(?<![\w-]){re.escape(private)}(?![\w-]).{{0,200}}", text)
        assert not found, found[0]


def main(names):
    for name in names:
        settings = settings_for(kept_node.find_or_start(), replicas=1)
        with TemporaryDirectory() as parent, closing(open_database(settings)) as database:
            try:
                store = freeze(name, Path(parent), settings, database.raw)
            finally:
                database.raw.execute(f"DROP KEYSPACE IF EXISTS {settings.cassandra_keyspace}", timeout=PATIENCE_S)
        require_anonymous(store)
        store.save()
        click.echo(
            f"{name}: {len(store.shown)} responses, {len(store.recovered)} recovered, backups {list(store.backups)}"
        )


if __name__ == "__main__":
    main(sys.argv[1:])
