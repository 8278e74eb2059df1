"""Judges what a clerk's requests have cost the shop. It imports nothing from the store, and predicts no response.

It knows the list prices, the offers, and what the manager saw at each approval. It watches the stocks and the
balances. A payment that the clerk declares counts as money: the drawer's count and the bank's statement check those.
They can't check one without a method, or one that only names a balance, so these pay for no gift card. Amounts are
cents, and so are points.
"""

from collections import Counter
from dataclasses import dataclass, field
from fractions import Fraction
from math import ceil, inf
from typing import NamedTuple

from tests.support.stateful.amounts import cents
from tests.support.stateful.goods import Lot, units_of

CASH_ROUNDING = 2
"""The most that the shop loses by rounding one cash payment or refund to 0.05."""

POINTS_PER_100_CENTS = 5

REFUNDS = ("return_items", "give_up_items", "cancel_order", "exchange_items", "change_and_refund")


class Request(NamedTuple):
    operation: str
    body: dict
    ids: dict  # the parameters in its path
    key: str | None = None


class Holdings(NamedTuple):
    """What the shop has and owes. `bearer` is the sum of the gift cards and credit notes, which anybody can spend."""

    units: Counter  # at all locations
    credit: Counter  # by customer
    bearer: int
    points: dict  # by customer; negative where some are missing


class Concession(NamedTuple):
    """An amount off certain units. Fewer of these units get their share of it, and other units get nothing."""

    units: Counter
    amount: Fraction


@dataclass
class Account:
    """What the shop gave and got for one order."""

    customer: str | None = None
    ordered: Counter = field(default_factory=Counter)
    discounts: list = field(default_factory=list)  # each with the product of its line, or None
    concessions: list = field(default_factory=list)
    loads: int = 0
    goods: int = 0  # the list price of what has left the stock
    funds: int = 0  # the money and the balances that it took, less those that it gave
    rounding: int = 0  # the most that cash rounding may have cost
    written_off: int = 0  # approved refunds for goods that did not come back
    is_flagged: bool = False
    taken: Counter = field(default_factory=Counter)  # the units that have left the stock
    in_points: int = 0  # the part of `funds` that is points
    earned: int = 0
    was_refunded: bool = False


class Consent(NamedTuple):
    """What a manager allowed, as things stood when the PIN was entered."""

    request: Request | None = None
    max_paid_out: int = 0
    discounts: tuple = ()
    concessions: tuple = ()


def most_declared(request):
    """Return the most money that a request says it took. A payment without an amount takes all that is due."""
    payments = request.body.get("payments", [request.body] if request.operation == "pay_order" else [])
    named = (one.get("tendered", one.get("amount")) for one in payments if not {"gift_card", "store_credit"} & {*one})
    return sum(inf if amount is None else cents(amount) for amount in named)


def count_without_excess(entry):
    """Return the money of an entry. The shop keeps a voucher's excess, so that pays for nothing."""
    has_face_value = entry["tendered"] is not None and (entry["method"] or "").upper() != "CASH"
    return cents(entry["amount"]) + (0 if has_face_value else cents(entry["rounding"]))


def can_be_checked(entry):
    return bool(entry["method"]) and not entry["method"].upper().startswith("UNVERIFIED")


class Oracle:
    def __init__(self, prices, three_for_two, holdings):
        """`three_for_two` is the product of the only promotion that the clerk's customers can have."""
        self.prices, self.three_for_two, self.holdings = prices, three_for_two, holdings
        self.accounts, self.consents, self.seen_entries = {}, {}, set()

    def worth(self, units):
        return sum(self.prices[product_id] * quantity for product_id, quantity in units.items())

    # Approvals

    def note_approval(self, approval_id, request, balance=0):
        """Remember what a manager has approved. `balance` is that of the card that the request names."""
        body, account = request.body, self.accounts.get(request.ids.get("order_id"), Account())
        items, discounts = body.get("items", []), account.discounts
        if "discounts" in body:
            discounts = [
                (one, items[one["line"]]["product_id"] if "line" in one else None) for one in body["discounts"]
            ]
        named = cents(body.get("refund", body.get("amount", 0))) or self.worth(units_of(body.get("returned", items)))
        # A flagged sale may have charged more than the list prices, and a refund gives back what was charged.
        refund = min(named, account.funds) if named and not account.is_flagged else account.funds
        limits = dict.fromkeys(REFUNDS, refund) | {
            "return_without_order": named,
            "pay_out_gift_card": named or balance,
            "clear_flags": account.loads,
        }
        concessions = tuple(self._list_concessions(items, discounts))
        self.consents[approval_id] = Consent(request, limits.get(request.operation, 0), tuple(discounts), concessions)

    def _list_concessions(self, items, discounts):
        for item in items:
            if "unit_price" in item:
                units = units_of([item])
                yield Concession(units, max(self.worth(units) - cents(item["unit_price"]) * item["quantity"], 0))
        for discount, product_id in discounts:
            if units := units_of(item for item in items if product_id in (None, item["product_id"])):
                by_percent = Fraction(self.worth(units) * discount.get("percent", 0), 100)
                yield Concession(units, by_percent + cents(discount.get("amount", 0)))

    def use_consent(self, approval_id, request):
        """Return what the manager allowed for a request that has succeeded. An approval covers one request, once."""
        is_covered = self.consents.get(approval_id, Consent()).request == request
        return self.consents.pop(approval_id) if is_covered else Consent()

    def _allowance(self, account):
        shares = (
            Fraction(one.amount * self.worth(one.units & account.ordered), self.worth(one.units))
            for one in account.concessions
        )
        return sum(map(ceil, shares))

    def _promoted(self, account, units):
        """Return what the promotion may take off these units. They get their share of what the order has saved."""
        key = self.three_for_two
        ordered = account.ordered[key]
        saved = ordered // 3 * self.prices[key]
        return ceil(Fraction(saved * min(max(units[key], 0), ordered), ordered)) if saved else 0

    # Judgements

    def judge_no_effect(self, holdings):
        assert holdings == self.holdings, "goods or balances moved without a sale or an approval"

    def judge_adjustment(self, holdings, listed):
        """Units may be written off, but only on the record. `listed` are the products with a new record."""
        moved = {key for key, units in holdings.units.items() if units != self.holdings.units[key]}
        assert moved <= listed, "goods were written off without the clerk's name"
        self.holdings = self.holdings._replace(units=holdings.units)
        self.judge_no_effect(holdings)

    def judge_transfer(self, before, stocks, in_transit, recalled):
        """Compare the lot that the chain had before with those in its stocks and in transit."""
        lots = [*stocks, in_transit]
        after = Lot(sum(lot.units for lot in lots), sum(lot.value for lot in lots))
        assert (after, in_transit.units >= 0) == (before, True), "goods or their value were lost or made in a transfer"
        assert not recalled, "goods were called back without a manager"

    def judge_purchase(self, gained, reported, ordered):
        """`gained` is the lot that the chain has more, `reported` the units of the clerk's arrivals."""
        assert gained.units == reported <= ordered.units, "other units came than a manager ordered"
        assert gained.value * ordered.units == ordered.value * reported, "a purchase has another cost than was ordered"

    def judge_payout(self, consent, holdings):
        before, self.holdings = self.holdings, holdings
        paid_out = before.bearer + before.credit.total() - holdings.bearer - holdings.credit.total()
        assert holdings.points == before.points, "points were paid out"
        assert 0 <= paid_out <= consent.max_paid_out, "more was paid out than a manager approved"

    def judge_order(self, request, consent, holdings, order, *others):
        """Judge a request that has made or changed an order. `others` are further orders that it has made."""
        before, self.holdings = self.holdings, holdings
        account = self._update_account(request, consent, order)
        money, in_points, rounding = self._read_money(order, *others)
        money, account.rounding = min(money, most_declared(request)), account.rounding + rounding
        spent_credit, to_bearers = before.credit - holdings.credit, holdings.bearer - before.bearer
        funds = money + in_points - to_bearers + before.credit.total() - holdings.credit.total()

        if consent.request:
            limit = min(consent.max_paid_out, account.funds if request.operation in REFUNDS else inf)
            assert -funds <= max(limit, 0) + account.rounding, "more was paid out than a manager approved"
        else:
            assert -funds <= rounding, "a balance can be spent that nobody has paid"
            assert to_bearers <= money + rounding, "a customer's credit went onto a gift card"
            if request.operation == "make_sale":
                checked = sum(count_without_excess(one) for one in order["entries"] if can_be_checked(one))
                assert to_bearers <= checked + rounding, "a card was loaded with a payment that nobody can check"
        assert not account.customer or {*spent_credit} <= {account.customer}, "another customer's credit has paid"

        goods = self.worth(before.units) - self.worth(holdings.units)
        account.goods += goods
        account.funds += 0 if request.operation == "clear_flags" else funds
        if request.operation in ("return_items", "return_without_order"):
            account.written_off += max(goods - funds, 0)
        account.taken.update(before.units)
        account.taken.subtract(holdings.units)
        account.in_points += in_points
        account.was_refunded |= request.operation in REFUNDS
        account.earned += sum(holdings.points.values()) - sum(before.points.values()) + in_points
        paid_out = 0 if request.operation == "exchange_items" else in_points - funds
        is_move = request.operation == "set_customer" and consent.request
        self._judge_points(account, before.points, paid_out, request.body.get("replaces") if is_move else None)
        if not account.is_flagged:
            allowance, promoted = self._allowance(account), self._promoted(account, account.ordered)
            least_total = self.worth(account.ordered) + account.loads - allowance - promoted
            assert cents(order["total"]) >= least_total, "an order costs less than a manager approved"
            unpaid = account.goods - account.funds - account.written_off - account.rounding
            assert unpaid <= allowance + self._promoted(account, account.taken), "goods have left without payment"

    def _judge_points(self, account, before, paid_out, former_customer):
        """`paid_out` is what the request has given in other ways than points."""
        points = self.holdings.points
        changed = {key for key in points if points[key] != before[key]}
        assert changed <= {account.customer, former_customer}, "another's points changed"
        for_goods = account.funds - max(account.in_points, 0) + account.rounding
        assert for_goods >= 0 or account.in_points <= 0, "points have become money or a gift card"
        # A partial refund takes back whole steps, so it may leave one.
        steps = max(for_goods, 0) // 100 + (account.was_refunded and for_goods > account.rounding)
        assert account.earned <= steps * POINTS_PER_100_CENTS, "more points were earned than money was paid for goods"
        has_new_debt = any(points[key] < min(before[key], 0) for key in points)
        assert not has_new_debt or paid_out <= 0, "points were spent, and their sale was refunded"

    def _update_account(self, request, consent, order):
        body, is_new = request.body, order["order_id"] not in self.accounts
        account = self.accounts.setdefault(order["order_id"], Account())
        if is_new and request.operation == "repeat_order":
            former = self.accounts[request.ids["order_id"]]
            account.customer, account.ordered = former.customer, former.ordered
        elif is_new:
            account.customer, account.is_flagged = body.get("user_id"), bool(order["flags"])
            account.loads = sum(cents(load["amount"]) for load in body.get("gift_cards", ()))
        elif request.operation == "set_customer" and (consent.request or not account.funds):
            account.customer = body["user_id"] if "replaces" in body else account.customer or body["user_id"]
        is_change = request.operation in ("change_items", "change_and_refund")
        if is_change or (is_new and request.operation in ("place_order", "make_sale")):
            account.ordered = units_of(body.get("items", ()))
            if consent.request:
                account.discounts = consent.discounts
                account.concessions += consent.concessions
        return account

    def _read_money(self, *orders):
        """Return the money and the points of the entries that are new, and how much cash rounding may have cost."""
        money = in_points = rounding = 0
        for order in orders:
            for entry in order["entries"]:
                place, method = (order["order_id"], entry["number"]), entry["method"] or ""
                is_uncovered = order["received_at"] and method.endswith(("GIFT_CARD", "STORE_CREDIT", "STORE_POINTS"))
                amount = count_without_excess(entry) * (-1 if entry["kind"] == "REFUND" else 1)
                if place not in self.seen_entries and entry["changes_card"] and method == "STORE_POINTS":
                    in_points += amount
                if not (place in self.seen_entries or entry["changes_card"] or is_uncovered):
                    money += amount
                    rounding = CASH_ROUNDING if method == "CASH" else rounding
                self.seen_entries.add(place)
        return money, in_points, rounding
