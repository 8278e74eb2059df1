"""Rounds with a fault, which show that the simulation's rules can break."""

from dataclasses import replace

from store_manager.hosting.high_availability import rounds
from store_manager.hosting.high_availability.commands import Advance, RecordAbsences, StartTask
from store_manager.services.system.machine_states import GrowthStep


def skipping(name):
    """The task reports a success, but does nothing."""
    return lambda *inputs: [
        StartTask("nothing") if getattr(one, "name", None) == name else one for one in rounds.decide(*inputs)
    ]


def dropping(is_dropped):
    return lambda *inputs: [one for one in rounds.decide(*inputs) if not is_dropped(one)]


def never_alone(state, view, readings, now_s):
    return rounds.decide(state, view, replace(readings, silence_s=0), now_s)


FAULTY_ROUNDS = {
    "no copy": skipping("copy"),
    "no last repair": skipping("repair_all"),
    "no repair of two": skipping("repair_pair"),
    "no absence": dropping(lambda one: isinstance(one, RecordAbsences)),
    "no fence": never_alone,
    "no going back": dropping(lambda one: isinstance(one, Advance) and one.roster.step == GrowthStep.WAITING),
}
