"""The four kinds of balances, and what each may do. The name of a kind is also its payment method."""

from typing import NamedTuple

from store_manager.models.gift_cards import (
    ACCOUNT,
    GIFT_CARD,
    POINTS,
    STORE_CREDIT,
    Card,
    CustomerAccount,
    GiftCard,
    PointsBalance,
)
from store_manager.services.system import past_upgrades


class BalanceKind(NamedTuple):
    """The rules of one kind. A `no_…` field forbids an action, and has the reason that the caller is told."""

    model: type[Card]
    noun: str
    journal_account: str
    voided_account: str = "voided_balances"
    debited_since: past_upgrades.PastUpgrade = past_upgrades.TO_1_1
    """A payment from before the end of this upgrade may name the method, and have debited nothing."""
    must_be_opened: bool = False
    shares_goods_with: tuple[str, ...] = ()
    """With these kinds, it pays at most the price of the goods. More store credit than that counts as a payout."""
    no_void: str = ""
    no_payout: str = ""
    no_chosen_refund: str = ""
    no_corrected_refund: str = "This refund went onto a gift card or into store credit, so it can only be paid out."


KINDS = {
    GIFT_CARD: BalanceKind(GiftCard, "card", "gift_cards"),
    STORE_CREDIT: BalanceKind(GiftCard, "store credit", "store_credit", shares_goods_with=(ACCOUNT,)),
    POINTS: BalanceKind(
        PointsBalance,
        "balance of points",
        "loyalty_points",
        shares_goods_with=(ACCOUNT,),
        no_payout="This card holds loyalty points. They pay for goods, and are never paid out.",
        no_chosen_refund="what was paid in points goes back as points by itself",
        no_corrected_refund="This refund went to the customer's points, which never become money.",
    ),
    ACCOUNT: BalanceKind(
        CustomerAccount,
        "account",
        "receivables",
        voided_account="bad_debts",
        debited_since=past_upgrades.TO_1_2,
        must_be_opened=True,
        shares_goods_with=(POINTS, STORE_CREDIT),
        no_void="This card is a customer's account. Write its debt off instead.",
        no_chosen_refund="what was charged to an account goes back to it by itself",
        no_corrected_refund="This refund went to the customer's account, which the sale was charged to.",
    ),
}

PERSONAL = (POINTS, ACCOUNT)
"""The kinds that the method alone takes from the order's customer. A refund goes back to them first, in this order."""
