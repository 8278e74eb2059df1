"""Compares the preview of an order's step with what the step has booked."""

from collections import Counter
from decimal import Decimal


def list_announced(preview):
    """Return the money of a preview by method. What is kept for points goes to the customer's points."""
    announced = Counter({payout["method"]: Decimal(payout["amount"]) for payout in preview["payouts"]})
    announced["STORE_POINTS"] += Decimal(preview["kept_for_points"])
    return dict(+announced)


def list_paid_out(before, after):
    """Return the money by method that left the shop between two states of an order, apart from an exchange's credit."""
    paid_out = Counter()
    for entry in after["entries"][len(before["entries"]) :]:
        is_real = entry["changes_card"] or "GIFT_CARD" not in (entry["method"] or "")
        if entry["kind"] == "REFUND" and is_real and entry["purpose"] is None:
            paid_out[entry["method"]] += Decimal(entry["amount"]) + Decimal(entry["rounding"])
    return dict(+paid_out)
