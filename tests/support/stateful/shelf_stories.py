"""Random stories of a new shop: five days at two shelves, from within their set-up and across a month's end.

A seed draws a list of steps, each with a seed of its own. So a story can be shortened by leaving steps out.
"""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from functools import partial
from random import Random

from flask import Flask

from store_manager import clocks
from store_manager.database.connections import Database
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import reset
from tests.support.plugins.times import Travel
from tests.support.shop.locations import add_location
from tests.support.shop.owners import sign_in
from tests.support.stateful import books
from tests.support.stateful.accountant import GAINS
from tests.support.stateful.goods import LOCATIONS, NORTH
from tests.support.stateful.shelves import SEVERAL_COSTS, Costs, Staff

ACTIONS, DAYS, DAYS_OF_FIRST_MONTH = 30, 5, 3
COST = "4.13"
COST_SOURCES = (
    Costs({"cost": COST, "purchase_cost": "9.99"}, (COST,)),
    Costs({"purchase_cost": COST}, (COST,)),
    Costs({"cost": COST}, (COST,), is_set_later=True),
    Costs({}, (COST,)),
    SEVERAL_COSTS,
)
_INCOMING = ("opening_stock", "initial_stock", "purchases", "supplier_returns", "transfers", "revaluations", GAINS)
_FLOWS = (*_INCOMING[1:], "revenue", "cost_of_sales", "losses", "surpluses", "result")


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
    days: list[date]
    steps: list[Step]


def draw(seed: int) -> Story:
    """Return the story of a seed. Fifteen seeds in a row pair each source of the cost with each way to name the day."""
    random, days = Random(seed), _days_around_a_months_end()
    costs = COST_SOURCES[seed % len(COST_SOURCES)]
    steps = []
    for shelf in range(len(LOCATIONS)):
        steps.append(Step(days[0], shelf, Staff.own_goods, random.random()))
        if shelf == 0 or random.random() < 0.5:
            steps.append(Step(days[0], shelf, random.choice(Staff.FIRST_ACTIONS), random.random()))
    for number, action in enumerate(random.choices(list(Staff.ACTIONS), list(Staff.ACTIONS.values()), k=ACTIONS)):
        [shelf] = random.choices((0, 1), (4, 1))
        steps.append(Step(days[number * DAYS // ACTIONS], shelf, action, random.random()))

    def insert(position: int, shelf: int, action: Callable[[Staff], object]) -> None:
        steps.insert(position, Step(steps[position].day, shelf, action))

    if costs.is_set_later:
        insert(random.randrange(2, len(steps) // 2), 0, Staff.name_the_cost)
    day_is_named = ("never", "at once", "afterwards")[seed % 3]
    if day_is_named != "never":
        for shelf in range(len(LOCATIONS)):
            position = 0 if day_is_named == "at once" else random.randrange(len(steps) // 2, len(steps))
            insert(position, shelf, partial(Staff.name_the_last_day_of_set_up, day=random.choice(days[:-1])))
    steps += [Step(days[-1], shelf, Staff.finish, random.random()) for shelf in range(len(LOCATIONS))]
    return Story(costs, days, steps)


def _days_around_a_months_end() -> list[date]:
    """They lie ahead, so that the store was created before them."""
    first_of_month = (clocks.now().date() + timedelta(days=40)).replace(day=1)
    return [first_of_month + timedelta(days=number - DAYS_OF_FIRST_MONTH) for number in range(DAYS)]


def play(story: Story, app: Flask, database: Database) -> Staff:
    """Empty the store, and tell it a story. Judge the shelf and the page after each step, and the months at the end."""
    reset(database)
    add_location(NORTH)
    ahead = datetime.combine(story.days[0], time(9)) - clocks.now()

    def on(day: date):
        return Travel().by(milliseconds=(ahead + (day - story.days[0])) // clocks.TICK)

    with on(story.days[-1]):
        [client] = sign_in(app, "Ada")
    with on(story.days[0]):
        staff = Staff(client, Random(0), story.costs)
    for step in story.steps:
        with on(step.day):
            _take(step, staff)
            _judge_page(staff, story.days[0], step.day, staff.shelf.location)
    with on(story.days[-1]):
        _judge_months(staff, story.days)
        books.judge(staff.get, staff.key, sku=staff.sku)
        assert find_wrong() == []
    return staff


def _take(step: Step, staff: Staff) -> None:
    staff.shelf = staff.shelves[step.shelf]
    staff.random = Random(step.seed)
    name = getattr(step.action, "func", step.action).__name__
    print(f"-- {step.day} {name}: {staff.shelf.units} at {staff.shelf.location}")  # noqa: T201 - shown after a failure
    step.action(staff)
    staff.judge()


def _read_page(staff: Staff, first: date, last: date, location: str) -> dict[str, Decimal]:
    page = staff.get(f"/journal/period?from={first}&to={last}&location={location}")
    amounts = {name: Decimal(page.get(name, 0)) for name in (*_FLOWS, "opening_stock", "closing_stock", "sold_ahead")}
    return amounts | {GAINS: amounts["surpluses"] - amounts["losses"]}


def _judge_page(staff: Staff, first: date, last: date, location: str) -> dict[str, Decimal]:
    """Compare the page from the story's first day with the accountant's, and return it."""
    page = _read_page(staff, first, last, location)
    locations = LOCATIONS if location == "all" else (location,)
    expected = staff.accountant.expect(locations, min(clocks.now(), datetime.combine(last, time.max)))
    wrong = [f"{line} is {page[line]}, not {right}" for line, right in expected.items() if page[line] not in right]
    assert not wrong, f"at {location} until {last}: {'; '.join(wrong)}"
    left = sum(page[line] for line in _INCOMING) - page["cost_of_sales"]
    assert left == page["closing_stock"] - page["sold_ahead"], "the page does not lead to the closing stock"
    assert page["result"] == page["revenue"] - page["cost_of_sales"] + page[GAINS] + page["revaluations"]
    return page


def _judge_months(staff: Staff, days: list[date]) -> None:
    """The first month and the whole story are predicted, and the second month must be their difference."""
    for location in (*LOCATIONS, "all"):
        whole = _judge_page(staff, days[0], days[-1], location)
        first = _judge_page(staff, days[0], days[DAYS_OF_FIRST_MONTH - 1], location)
        second = _read_page(staff, days[DAYS_OF_FIRST_MONTH], days[-1], location)
        expected = {line: whole[line] - first[line] for line in _FLOWS}
        assert second == whole | expected | {"opening_stock": first["closing_stock"]}, "the months do not add up"
    assert whole["transfers"] == 0, "a transfer has changed the chain's value"
