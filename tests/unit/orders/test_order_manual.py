"""The manual shows the table of situations and wishes that `test_order_table` plays."""

import re
from pathlib import Path

import pytest

from tests.support.stateful.order_table import DONE, SITUATIONS, TABLE, Way

DOCS = Path(__file__).parents[3] / "docs"
FOLDERS = ("how-to", "fr")
LABELS = {
    "unpaid": ("Unpaid", "À payer"),
    "quoted": ("From a quote", "Sur devis"),
    "part_paid": ("Part paid", "Avec acompte"),
    "paid": ("Paid", "Payée"),
    "on_account": ("On account", "Portée au compte"),
    "waiting": ("Waiting for goods", "En attente"),
    "invoiced": ("Invoiced", "Facturée"),
    "part_handed_over": ("Part handed over", "Remise en partie"),
    "handed_over": ("Handed over", "Remise"),
    "cancelled": ("Cancelled", "Annulée"),
    "add": ("Add an item", "Ajouter un article"),
    "swap": ("Swap an item", "Remplacer un article"),
    "remove": ("Remove an item", "Retirer un article"),
    "price": ("Lower a price", "Baisser un prix"),
    "line_note": ("Change an item's note", "Annoter un article"),
    "note": ("Change the note or reference", "Modifier la note ou la référence"),
    "customer": ("Name another customer", "Changer de client"),
    "pickup": ("Change the pick-up", "Modifier le retrait"),
    "address": ("Change the address", "Livrer à une autre adresse"),
    "location": ("Move to another location", "Changer de magasin"),
    "pay": ("Take the payment", "Encaisser"),
    "refund": ("Refund an amount", "Rembourser un montant"),
    "hand_over": ("Hand over", "Remettre"),
    "cancel": ("Cancel", "Annuler"),
    "invoice": ("Issue the invoice", "Émettre la facture"),
    "keep_a_fee": ("Cancel, but keep a fee", "Annuler en gardant des frais"),
}


@pytest.mark.parametrize("folder", FOLDERS)
def test_the_manual_has_each_cell_and_explains_each_way(folder):
    label = {name: labels[FOLDERS.index(folder)] for name, labels in LABELS.items()}
    heading = f" | {' | '.join(label[situation] for situation in SITUATIONS)} |\n"
    page = (DOCS / folder / "till.md").read_text(encoding="utf-8")

    table, ways = page.partition(heading)[2].split("\n\n")[:2]

    rows = [f"| {label[wish]} | {' | '.join(marks.values())} |" for wish, marks in TABLE.items()]
    assert table.splitlines()[1:] == rows
    assert re.findall(r"^(\d+)\. ", ways, re.MULTILINE) == [way.mark for way in Way if way.mark != DONE]
