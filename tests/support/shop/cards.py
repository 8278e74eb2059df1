"""What the journal says about gift cards and store credit, for tests."""

from collections import Counter
from datetime import timedelta
from decimal import Decimal
from uuid import UUID

from store_manager import clocks
from store_manager.maintenance.audit.books import BookingCheck
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.gift_cards import CardCheck

NO_GRACE = GracePeriod(timedelta(seconds=-1))


class Books:
    """Tells what was booked since it was made."""

    def __init__(self, counter):
        self.counter, self.today = counter, clocks.now().date()
        self.before = self._read()

    def _read(self):
        days, sums = f"from={self.today - timedelta(days=1)}&to={self.today + timedelta(days=1)}", Counter()
        for line in self.counter.get(f"/orders/reports/journal?{days}&per=day")["lines"]:
            sums[line["account"]] += Decimal(line["debit"]) - Decimal(line["credit"])
        return sums

    def debits(self):
        """Return debits less credits by account, without those that are zero."""
        sums = self._read()
        sums.subtract(self.before)
        return {account: amount for account, amount in sums.items() if amount}

    def owed(self):
        """Return what was added to the gift cards and to the store credit that the journal owes."""
        debits = self.debits()
        return [-debits.get(account, 0) for account in ("gift_cards", "store_credit")]


def look_up(counter, *, status=None, **body):
    return counter.post("/gift-cards/lookup", body, status=status)


def audit(*things):
    """Return the findings for these cards and orders, as the API shows them."""
    checks = {"card_id": CardCheck(NO_GRACE), "order_id": BookingCheck(NO_GRACE)}
    return [one for thing in things for key in checks.keys() & thing for one in checks[key].inspect(UUID(thing[key]))]
