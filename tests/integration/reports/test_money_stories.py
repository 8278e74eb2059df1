"""Every report equals what people handed over and got back. `STORY_SEED=2` tells another story."""

import os

from tests.support.stateful import money_stories


def test_each_report_equals_what_changed_hands_through_crashes(app, database, settings, travel):
    seen = money_stories.play(app, database, settings, travel, seed=int(os.environ.get("STORY_SEED", "1")), steps=45)

    assert {*money_stories.ACTIONS, "crash"} - (+seen).keys() == set()
