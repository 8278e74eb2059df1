"""Bugs that only a fault reveals, each with a case of the fault sweep that meets it, and the rule that it breaks."""

from contextlib import suppress

from store_manager.dao import mails as mail_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.services.documents.intents import Intent
from store_manager.services.purchasing import settling
from store_manager.services.stock import balances, reservations


def keep_the_units_of_a_rejected_order(planted):
    planted.setattr(reservations, "release", lambda *_, **__: None)


def pay_out_without_an_intent(planted):
    planted.setattr(Intent, "write", lambda *_, **__: None)


def never_recover_a_transfer(planted):
    planted.setattr(settling, "finish", lambda _: True)


def ignore_the_key_of_an_adjustment(planted):
    adjust = balances.adjust
    planted.setattr(balances, "adjust", lambda product_id, values, *_, **__: adjust(product_id, values))


def accept_a_mail_that_is_not_stored(planted):
    def insert(mail, store=mail_rows.insert):
        with suppress(DatabaseUnavailable):
            store(mail)
        return True

    planted.setattr(mail_rows, "insert", insert)


BUGS = [
    (keep_the_units_of_a_rejected_order, "place_order", "TORN"),
    (pay_out_without_an_intent, "pay_out_gift_card", "TORN"),
    (never_recover_a_transfer, "dispatch_transfer", "TORN"),
    (ignore_the_key_of_an_adjustment, "adjust_stock", "RETRY"),
    (accept_a_mail_that_is_not_stored, "mail_receipt", "ANSWER"),
]
