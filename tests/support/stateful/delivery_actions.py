"""What follows a delivery: a correction, a replacement, late freight, and lost goods that turn up."""

from tests.support.stateful.goods import Transfer
from tests.support.stateful.machine import document_action, has_arrived_from_supplier


def has_lost_goods(document):
    return isinstance(document, Transfer) and any(document.lot("lost", key).units for key in document.ordered)


@document_action(2, has_arrived_from_supplier)
def correct_an_arrival(machine, number):
    machine.make_step(number, "corrections", machine.some_of_document(number), "correct")


@document_action(2, has_arrived_from_supplier)
def ask_for_a_replacement(machine, number):
    machine.make_step(number, "returns", machine.some_of_document(number) | {"replace": True}, "send_back")


@document_action(2, has_arrived_from_supplier)
def add_late_freight(machine, number):
    machine.make_step(number, "freight", {"freight": machine.pick("0.01", "3.07")}, "add_freight")


@document_action(1, has_arrived_from_supplier)
def correct_a_cost(machine, number):
    product_id = machine.some_of_document(number)["items"][0]["product_id"]
    fraction = 3334 + len(machine.keyed_requests)  # always a new cost, because the present one makes no step
    items = [{"product_id": product_id, "unit_cost": f"{machine.pick(0, 17)}.{fraction}"}]
    machine.make_step(number, "costs", {"items": items}, "correct_costs")


@document_action(4, has_lost_goods)
def find_lost_goods(machine, number):
    machine.make_step(number, "arrivals", machine.some_arriving(number), "receive")
