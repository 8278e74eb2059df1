"""The rounds of a shop's machines, in a simulated world. `tests/support/simulation/world.py` has its rules."""

from dataclasses import replace

import pytest

from store_manager.hosting.high_availability import rounds
from store_manager.hosting.high_availability.commands import StartTask
from store_manager.services.system.machine_states import GrowthStep
from tests.support.simulation.histories import GROWN, make_history, play
from tests.support.simulation.machines import Broken
from tests.support.simulation.planted_faults import FAULTY_ROUNDS
from tests.support.simulation.world import DAY, HOUR

HOLIDAY = ("close", 21 * DAY)
REPLACEMENT = [("destroy", 3), ("wait", 12), ("replace", 3)]
CUT_AND_REPLACED = [GROWN, ("cut", 3, None), ("wait", 12), ("replace", 3)]
STORIES = {
    "growth": ([("until", GrowthStep.READY)], []),
    "all close together": ([GROWN, HOLIDAY], []),
    "one stays on during the holiday": ([GROWN, ("off", 2), ("off", 3), ("wait", 21 * DAY)], []),
    "a restart before the holiday": ([GROWN, ("off", 3), ("wait", 60), ("on", 3), ("wait", 300), HOLIDAY], []),
    "eight days off": ([GROWN, ("off", 3), ("wait", 8 * DAY)], []),
    "two weeks off": ([GROWN, ("off", 1), ("wait", 14 * DAY)], [1]),
    "holiday": ([GROWN, ("off", 3), ("wait", 1800), ("off", 2), ("wait", 1800), HOLIDAY], [3]),
    "short absence": ([GROWN, ("off", 3), ("wait", 60), HOLIDAY], [3]),
    "off while streaming": (
        [GROWN, *REPLACEMENT, ("until", GrowthStep.STREAMING), ("off", 2), ("wait", 14 * DAY)],
        [2],
    ),
    "blocked port": ([GROWN, ("cut", 3, "node"), ("wait", 11 * DAY)], [3]),
    "two leaders": ([GROWN, ("cut", 1, 2), ("wait", 12 * DAY)], []),
    "asleep": ([GROWN, ("sleep", 3), ("wait", 14 * DAY)], [3]),
    "asleep and then unheard": (
        [GROWN, ("sleep", 3), ("wait", 14 * DAY), ("cut", 3, "status"), ("on", 3), ("wait", 60)],
        [3],
    ),
    "hung repair": ([GROWN, ("off", 3), ("wait", DAY), ("lose_message",), ("on", 3), ("wait", 11 * DAY)], []),
    "hung growth": ([("until", GrowthStep.JOINING), ("lose_message",)], []),
    "dead at factor 2": ([("until", GrowthStep.FACTOR_2), ("wait", 12), ("destroy", 2)], []),
    "a survivor is behind": ([GROWN, ("cut", 2, None), ("wait", 8), ("heal",), *REPLACEMENT], []),
    "replaced while cut off": ([*CUT_AND_REPLACED, ("wait", HOUR)], []),
    "replaced but still seen": (
        [GROWN, ("cut", 3, "status"), *CUT_AND_REPLACED, ("heal", "status"), ("wait", HOUR)],
        [],
    ),
}
"""Each has its history, and the machines that must be refilled."""


@pytest.mark.parametrize("name", STORIES)
def test_a_shop_recovers_by_itself_and_refills_only_a_late_machine(name):
    history, late = STORIES[name]
    world = play(history)
    assert (sorted(set(world.refilled)), world.needs_rescue) == (late, False)


def test_random_histories_break_no_rule():
    assert not any(play(make_history(seed), seed).needs_rescue for seed in range(20))


def test_a_silent_status_channel_stops_no_node():
    assert play([GROWN, ("cut", 1, "status"), ("cut", 2, "status"), ("wait", 14 * DAY)]).stopped_nodes == 0


def test_a_machine_whose_node_is_still_seen_is_not_replaced():
    assert len(play([GROWN, ("cut", 3, "status"), ("wait", 60), ("replace", 3)]).machines) == 3


def test_two_late_machines_name_the_sound_one():
    world = play([GROWN, ("cut", 1, 2), ("wait", HOUR), HOLIDAY])
    assert world.needs_rescue
    assert "`store-manager machines rescue FILE` on machine 3" in world.places[1].outage


@pytest.mark.parametrize("has_progress", [False, True])
def test_only_a_repair_without_progress_is_ended_in_the_node(has_progress):
    decided = []

    def decide(state, view, readings, now_s):
        is_first_day = now_s < 1.8e9 + DAY
        messages = int(now_s) * (has_progress and is_first_day)
        found = rounds.decide(state, view, replace(readings, repair_messages=messages), now_s)
        decided.extend(found * is_first_day)
        return found

    play([("until", GrowthStep.FACTOR_3), ("lose_message",), ("wait", DAY)], decide=decide)
    assert (StartTask("end_repairs") in decided) != has_progress


@pytest.mark.parametrize(
    ("fault", "story", "rule"),
    [
        ("no copy", "growth", "LOST"),
        ("no last repair", "growth", "INCOMPLETE"),
        ("no repair of two", "a survivor is behind", "LOST"),
        ("no absence", "short absence", "RETURNED"),
        ("no fence", "replaced while cut off", "UNFENCED"),
        ("no going back", "dead at factor 2", "STALLED"),
    ],
)
def test_a_planted_fault_is_found(fault, story, rule):
    with pytest.raises(Broken) as broken:
        play(STORIES[story][0], decide=FAULTY_ROUNDS[fault])
    assert broken.value.args[0] == rule
