"""What the model refunds for a part of an order whose units cost different amounts, computed piece by piece."""

from collections import Counter
from dataclasses import dataclass
from fractions import Fraction
from math import gcd

from tests.support.stateful.amounts import rounded, spread


@dataclass(eq=False)
class Piece:
    """A unit of a line, the promotion that has taken it, and its price after that promotion."""

    line: int
    promotion: dict | None
    price: Fraction


def list_pieces(order, weighed):
    """Return the pieces of each line that a promotion has taken some of. There are none if each line has one price."""
    pieces = {}
    for promotion in order.promotions:
        for index, count in order.taken.get(promotion["promotion_id"], {}).items():
            line = order.lines[index]
            if line.product_id not in weighed:
                price = line.price - Fraction(order.savings[promotion["promotion_id"]][index], count)
                pieces.setdefault(index, []).extend(Piece(index, promotion, price) for _ in range(count))
    for index, own in pieces.items():
        own.extend(
            [Piece(index, None, order.lines[index].price) for _ in range(order.lines[index].quantity - len(own))]
        )
    is_mixed = any(one.promotion is not own[0].promotion for own in pieces.values() for one in own)
    return pieces if is_mixed else {}


def _choose_back(order):
    """Return the pieces that count as back, whole groups first and then the dearest, and those of the groups."""
    missing = Counter({index: len(own) - order.lines[index].kept for index, own in order.pieces.items()})
    back = []

    def take(candidates, count):
        for piece in candidates:
            if count and missing[piece.line] and piece not in back:
                back.append(piece)
                missing[piece.line] -= 1
                count -= 1

    by_product = {}
    for index, own in sorted(order.pieces.items()):
        if grouped := [one for one in own if one.promotion and one.promotion["kind"] == "group"]:
            by_product.setdefault(order.lines[index].product_id, []).extend(grouped)
    if by_product:  # the model has one group, three for two
        groups = gcd(sum(map(len, by_product.values())) // 3, *map(len, by_product.values()))
        wholes = [
            (Counter(one.line for one in own) & missing).total() // (len(own) // groups) for own in by_product.values()
        ]
        for own in by_product.values():
            take(own, min(wholes) * len(own) // groups)
    in_groups = list(back)
    for own in order.pieces.values():
        take(sorted(own, key=lambda piece: -piece.price), len(own))
    return back, in_groups


def _price_back(order):
    """Return the price of each line's pieces that are back. Whole groups are shared among their lines in cents."""
    back, in_groups = _choose_back(order)
    prices = {index: sum(one.price for one in own if one in back) for index, own in order.pieces.items()}
    lines = sorted({one.line for one in in_groups})
    exact = [sum(one.price for one in in_groups if one.line == index) for index in lines]
    for index, price, cents in zip(lines, exact, spread(rounded(Fraction(sum(exact))), exact), strict=True):
        if any(one.promotion is in_groups[0].promotion and one not in back for one in order.pieces[index]):
            prices[index] += cents - price
    return prices


def find_costs(order, prices_include_tax):
    """Return what the kept units of each line of goods cost, by its index."""
    back, costs = _price_back(order), {}
    for index, line in enumerate(order.lines):
        if not (line.product_id and line.quantity):
            continue
        if own := order.pieces.get(index):
            part = Fraction(back[index]) / (sum(one.price for one in own) or 1)
        else:
            part = 1 - Fraction(line.kept, line.rest_units or line.quantity) if line.price else 0
        if not line.kept:
            costs[index] = 0
        elif line.rest_cost is not None:
            costs[index] = rounded(line.rest_cost * (1 - part))
        else:
            amounts = (
                [line.payable] if prices_include_tax else [line.payable - line.taxes.total(), *line.taxes.values()]
            )
            costs[index] = line.payable - sum(rounded(amount * part) for amount in amounts)
    return costs


def find_values(order, prices_include_tax):
    """Return those costs, less what refunds without units have paid for them."""
    costs = find_costs(order, prices_include_tax)
    return {index: max(cost - order.lines[index].early[None], 0) for index, cost in costs.items()}


def divide_refund(order, indexes, before, after):
    """Return the refund of each line when the values of the kept units fall. Those of `indexes` come first."""
    left = {index: order.lines[index].payable - order.lines[index].refunded for index in before}
    total = max(min(sum(before.values()), sum(left.values())) - sum(after.values()), 0)
    amounts = {index: min(max(before[index] - after[index], 0), left[index]) for index in indexes}
    if total < sum(amounts.values()):
        return dict(zip(amounts, spread(total, list(amounts.values())), strict=True))
    for index in sorted(left, key=lambda index: index not in indexes):
        spare = max(left[index] - amounts.get(index, 0) - after[index], 0)
        if part := min(total - sum(amounts.values()), spare):
            amounts[index] = amounts.get(index, 0) + part
    return amounts
