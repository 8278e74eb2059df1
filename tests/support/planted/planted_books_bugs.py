"""Bugs that leave a wrong valuation of a product that gets a delivery, each with the words of the audit."""

from store_manager.dao import valuations as valuation_rows
from store_manager.services.valuation import packing, rules
from store_manager.services.valuation.ledgers import Ledger


def note_no_change(planted):
    planted.setattr(valuation_rows, "note_change", lambda *_: None)


def lose_a_stored_move(planted):
    def unpack_less(text):
        ledger = unpack(text)
        ledger.moves.pop()
        return ledger

    unpack = Ledger.unpack
    planted.setattr(Ledger, "unpack", unpack_less)


def round_costs_to_cents(planted):
    planted.setattr(rules, "divide", lambda fine, units: fine // units // rules.FINE * rules.FINE)


def lose_an_entry(planted):
    pack = packing.pack_books
    planted.setattr(packing, "pack_books", lambda before, entries, **more: pack(before, entries[1:], **more))


BUGS = [
    (note_no_change, "lacks a change of its cost"),
    (lose_a_stored_move, "other sums"),
    (round_costs_to_cents, "other costs"),
    (lose_an_entry, "other books"),
]
