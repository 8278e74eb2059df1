"""A pytest plugin that takes the stories of any file of `integration` through the audit, backups and a restore.

It suits files that plant no damage, and that don't move the clock.
"""

import random
import threading
from contextvars import copy_context

import pytest

BACKED_UP_SHARE = 0.15
"""The part of the writing requests before which an increment is made. Each takes about a second."""


def pytest_addoption(parser):
    parser.addoption(
        "--through-backups",
        action="store_true",
        help="make increments between the requests of each file, and audit and restore its store at the end",
    )


@pytest.fixture(scope="module", autouse=True)
def _through_backups(request):
    if not request.config.option.through_backups:
        yield
        return
    from tests.support.backed_up_stories import checked_chain, save_increment  # noqa: PLC0415 - it is slow to import
    from tests.support.shop.tills import TillClient  # noqa: PLC0415 - the same

    store = [request.getfixturevalue(name) for name in ("database", "settings", "cassandra")]
    folder = request.getfixturevalue("tmp_path_factory").mktemp("backups")
    dice = random.Random(random.random())
    send = TillClient._open

    def back_up_and_send(client, method, *arguments, **headers):
        is_in_a_race = threading.current_thread() is not threading.main_thread()
        if method != "GET" and not is_in_a_race and dice.random() < BACKED_UP_SHARE:
            copy_context().run(save_increment, chain)  # recovery would make a patched caller the lasting one
        return send(client, method, *arguments, **headers)

    with checked_chain(*store, folder) as chain, pytest.MonkeyPatch.context() as patch:
        patch.setattr(TillClient, "_open", back_up_and_send)
        yield
