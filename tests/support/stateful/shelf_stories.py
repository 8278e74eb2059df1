"""Random stories of a new shop: five days at two shelves, from within their set-up and across a month's end.

A seed draws a list of steps, each with a seed of its own. So a story can be shortened by leaving steps out.
"""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from functools import partial
from random import Random
from unittest.mock import patch
from uuid import UUID

from flask import Flask

from store_manager import clocks
from store_manager.database.connections import Database
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.services.reports import revenue_steps, sales
from tests.support.database.keyspaces import reset
from tests.support.plugins.times import Travel
from tests.support.shop.locations import add_location
from tests.support.shop.owners import sign_in
from tests.support.stateful import books
from tests.support.stateful.amounts import cents
from tests.support.stateful.goods import LOCATIONS, NORTH
from tests.support.stateful.shelves import SEVERAL_COSTS, Costs, Staff

ACTIONS = 30
DAYS = [date(2024, 12, 29) + timedelta(days=number) for number in range(5)]
"""They are past, because a list of low stock would keep a removal of the future over the additions after it."""
END_OF_MONTH, START_OF_MONTH = DAYS[2:4]
COST = "4.13"
COST_SOURCES = (
    Costs({"cost": COST, "purchase_cost": "9.99"}, (COST,)),
    Costs({"purchase_cost": COST}, (COST,)),
    Costs({"cost": COST}, (COST,), is_set_later=True),
    Costs({}, (COST,)),
    SEVERAL_COSTS,
)
_INCOMING = (
    "opening_stock",
    "initial_stock",
    "purchases",
    "supplier_returns",
    "transfers",
    "revaluations",
    "surpluses",
)
_FLOWS = (*_INCOMING[1:], "revenue", "cost_of_sales", "losses", "result")
_BALANCES = ("opening_stock", "closing_stock", "sold_ahead")


@dataclass(frozen=True)
class Step:
    """What the staff do on one of the story's days, at one of the shelves."""

    day: date
    shelf: int
    action: Callable[[Staff], object]
    seed: float = 0


@dataclass(frozen=True)
class Story:
    costs: Costs
    steps: list[Step]


def draw(seed: int) -> Story:
    """Return the story of a seed. Fifteen seeds in a row pair each source of the cost with each way to name the day."""
    random = Random(seed)
    costs = COST_SOURCES[seed % len(COST_SOURCES)]
    steps = []
    for shelf in range(len(LOCATIONS)):
        steps.append(Step(DAYS[0], shelf, Staff.own_goods, random.random()))
        if shelf == 0 or random.random() < 0.5:
            steps.append(Step(DAYS[0], shelf, random.choice(Staff.FIRST_ACTIONS), random.random()))
    for number, action in enumerate(random.choices(list(Staff.ACTIONS), list(Staff.ACTIONS.values()), k=ACTIONS)):
        [shelf] = random.choices((0, 1), (4, 1))
        steps.append(Step(DAYS[number * len(DAYS) // ACTIONS], shelf, action, random.random()))

    def insert(position: int, shelf: int, action: Callable[[Staff], object]) -> None:
        steps.insert(position, Step(steps[position].day, shelf, action))

    if costs.is_set_later:
        insert(random.randrange(2, len(steps) // 2), 0, Staff.name_the_cost)
    day_is_named = ("never", "at once", "afterwards")[seed % 3]
    if day_is_named != "never":
        for shelf in range(len(LOCATIONS)):
            position = 0 if day_is_named == "at once" else random.randrange(len(steps) // 2, len(steps))
            insert(position, shelf, partial(Staff.name_the_last_day_of_set_up, day=random.choice(DAYS[:-1])))
    steps += [Step(DAYS[-1], shelf, Staff.finish, random.random()) for shelf in range(len(LOCATIONS))]
    if day_is_named == "at once" and seed % 2 == 0:  # the owner moves the day, or clears it
        move = partial(Staff.name_the_last_day_of_set_up, day=random.choice([None, *DAYS[:-1]]))
        insert(random.randrange(len(steps) * 3 // 4, len(steps)), 0, move)
    elif day_is_named == "at once":
        insert([step.day for step in steps].index(START_OF_MONTH), 0, _close_the_month)
    return Story(costs, steps)


def _close_the_month(staff: Staff) -> None:
    pages = {location: _read_page(staff, DAYS[0], END_OF_MONTH, location) for location in (*LOCATIONS, "all")}
    staff.post("/journal/closings", month=f"{END_OF_MONTH:%Y-%m}")
    staff.closed_pages = pages


def play(story: Story, app: Flask, database: Database) -> Staff:
    """Empty the store, and tell it a story. Judge the shelf and the page after each step, and the months at the end."""
    reset(database)
    add_location(NORTH)
    ahead = datetime.combine(DAYS[0], time(9)) - clocks.now()

    def on(day: date):
        return Travel().by(milliseconds=(ahead + (day - DAYS[0])) // clocks.TICK)

    with on(DAYS[-1]):
        [client] = sign_in(app, "Ada")
    with on(DAYS[0]):
        staff = Staff(client, Random(0), story.costs)
    for step in story.steps:
        with on(step.day):
            _take(step, staff)
    with on(DAYS[-1]):
        _judge_months(staff)
        assert staff.get(f"/journal/period?from={DAYS[0]}&to={DAYS[-1]}&location=all")["revenues_agree"]
        books.judge(staff.get, staff.key, sku=None if staff.has_handed_over_late else staff.sku)
        findings = StockBooksCheck(GracePeriod(timedelta(seconds=-1))).inspect(UUID(staff.key))
        assert findings == []
    return staff


def _take(step: Step, staff: Staff) -> None:
    staff.shelf = staff.shelves[step.shelf]
    staff.random = Random(step.seed)
    name = getattr(step.action, "func", step.action).__name__
    print(f"-- {step.day} {name}: {staff.shelf.units} at {staff.shelf.location}")  # noqa: T201 - shown after a failure
    sent_before = staff.requests_sent
    step.action(staff)
    staff.judge()
    if staff.requests_sent > sent_before:  # the store does not notice what only happens on the shelf
        _judge_page(staff, step.day, staff.shelf.location)


def _read_page(staff: Staff, first: date, last: date, location: str) -> dict[str, int]:
    """Read the page without its comparison with the sales report, which is slow, and has no line of the accountant."""
    no_steps = dict.fromkeys((*revenue_steps.STEPS, *revenue_steps.NOTES), Decimal(0))
    with (
        patch.object(sales, "sum_by_day", return_value=[]),
        patch.object(revenue_steps, "sum_orders", return_value=no_steps),
    ):
        page = staff.get(f"/journal/period?from={first}&to={last}&location={location}")
    return {line: cents(page[line]) for line in (*_FLOWS, *_BALANCES)}


def _judge_page(staff: Staff, last: date, location: str) -> dict[str, int]:
    """Compare the page from the story's first day with the accountant's, and return it."""
    page = _read_page(staff, DAYS[0], last, location)
    locations = LOCATIONS if location == "all" else (location,)
    wrong = []
    for line, right in staff.accountant.expect(locations, last).items():
        allowed = len(locations) * (books.MAX_ODD_CENTS if line == "cost_of_sales" else 1)
        if abs(page[line] - right) >= allowed:
            wrong.append(f"{line} is {page[line]} cents, not {float(right):.1f}")
    assert not wrong, f"at {location} until {last}: {'; '.join(wrong)}"
    left = sum(page[line] for line in _INCOMING) - page["cost_of_sales"] - page["losses"]
    assert left == page["closing_stock"] - page["sold_ahead"], "the page does not lead to the closing stock"
    gains = page["surpluses"] - page["losses"] + page["revaluations"]
    assert page["result"] == page["revenue"] - page["cost_of_sales"] + gains
    return page


def _judge_months(staff: Staff) -> None:
    """The first month and the whole story are predicted, and the second month must be their difference.

    If the first month was closed, it must be as it was then.
    """
    for location in (*LOCATIONS, "all"):
        whole = _judge_page(staff, DAYS[-1], location)
        if staff.closed_pages:
            first = _read_page(staff, DAYS[0], END_OF_MONTH, location)
            assert first == staff.closed_pages[location], "a closed month has changed"
        else:
            first = _judge_page(staff, END_OF_MONTH, location)
        second = _read_page(staff, START_OF_MONTH, DAYS[-1], location)
        expected = {line: whole[line] - first[line] for line in _FLOWS}
        assert second == whole | expected | {"opening_stock": first["closing_stock"]}, "the months do not add up"
    assert whole["transfers"] == 0, "a transfer has changed the chain's value"
