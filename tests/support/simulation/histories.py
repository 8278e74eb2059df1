"""Makes and plays histories. An event names a method of `World`, and its arguments."""

from random import Random

from store_manager.hosting.high_availability import rounds
from store_manager.services.system.machine_states import GrowthStep
from tests.support.simulation.world import DAY, HOUR, World

GROWN = ("wait", 40)
"""A history that begins so has three ready machines. Any other begins with the growth."""

PAUSES_S = (4, 12, 24, 40, 60, 90, 400, 700, 4 * HOUR, 2 * DAY, 8 * DAY, 14 * DAY, 30 * DAY)


def make_fault(pick):
    number, pause = pick([1, 2, 3]), ("wait", pick(PAUSES_S))
    leave = pick([("off", number), ("cut", number, None)])
    return pick(
        [
            [("off", number), pause, ("on", number)],
            [("close", pick([60, 14 * HOUR, 2 * DAY, 21 * DAY, 60 * DAY]))],
            [("cut", number, pick([None, number % 3 + 1])), pause, ("heal",)],
            [("cut", number, pick(["status", "node"])), pause, ("heal",)],
            [("kill_node", number)],
            [("sleep", number), pause, ("on", number)],
            [("lose_message",)],
            [
                ("destroy", number),
                pause,
                ("replace", number),
                ("until", pick([GrowthStep.STREAMING, GrowthStep.FACTOR_3])),
            ],
            [leave, ("wait", 12), ("replace", number), pause, ("old_on",)],
        ]
    )


def make_history(seed):
    """Return up to four faults, of which two may overlap. A third of the histories have them during the growth."""
    pick = Random(seed).choice
    faults = [make_fault(pick) for _ in range(pick([1, 2, 3, 4]))]
    history = [
        GROWN if seed % 3 else ("until", pick([GrowthStep.JOINING, GrowthStep.FACTOR_2, GrowthStep.FACTOR_3])),
        ("wait", pick(PAUSES_S[:5])),
    ]
    while faults := [one for one in faults if one]:
        history.append(pick(faults[:2]).pop(0))
    return history


def play(history, seed=0, decide=rounds.decide):
    """Return the world after a history and its recovery. Raises Broken, with the log as its note."""
    world = World(seed, decide, is_grown=history[0] == GROWN)
    try:
        for verb, *arguments in (*history, ("recover",)):
            world.log.append(f"> {verb} {arguments}")
            getattr(world, verb)(*arguments)
    except Exception as error:
        error.add_note("\n".join([f"play({history}, {seed})", *world.log[-80:]]))
        raise
    return world
