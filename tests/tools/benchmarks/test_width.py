"""`make bench-width` forgets no operation, command or page, and its table puts the worst first."""

from datetime import date

import pytest

from benchmarks.checkouts import ROOT
from benchmarks.width import commands, heavy_cases, measurements, operations, pages
from benchmarks.width.measurements import Measurement
from benchmarks.width.shops import Shop
from docs.postman.operations import read_swagger
from store_manager.app import create_app
from store_manager.settings import Settings

SHOP = Shop("2027-01-07", ["tea"], "lise", "supplier", "order", "invoice", "purchase", "transfer")


@pytest.fixture(scope="module")
def declared():
    return operations.list_operations(read_swagger())


def test_every_operation_has_a_case_or_a_reason(declared):
    timed = {example.operation for _, example in operations.list_examples()}
    assert timed | operations.NOT_TIMED.keys() == declared.keys()


def test_every_example_has_its_own_name_and_saves_what_the_benchmark_can_read():
    examples = list(operations.list_examples())
    assert len(dict(examples)) == len(examples)
    saved = {name: place for _, example in examples for name, place in operations.list_saved(example).items()}
    assert saved["till"] == ["tills", 0, "till"]
    assert saved["write_off_id"] == ["lines", -1, "write_off_id"]
    assert saved["mug_etag"] == "ETag"


def test_every_kind_of_batch_is_sent_with_100_lines(declared):
    kinds = {name.removeprefix("batch_") for name in declared if name.startswith("batch_")}
    batches = heavy_cases.list_batches(SHOP._replace(product_ids=["tea"] * 100))
    assert {kind: len(lines) for kind, lines in batches.items()} == dict.fromkeys(kinds, 100)


def test_reports_are_read_for_a_closed_month_and_for_a_whole_open_one(declared):
    cases = {case: (request.query, limit_s) for case, request, limit_s in heavy_cases.list_reports(SHOP, declared)}
    assert cases["report_period, closed month"] == ({"from": date(2026, 10, 1), "to": date(2026, 10, 31)}, 1.5)
    assert cases["report_period, open month"] == ({"from": date(2026, 12, 1), "to": date(2026, 12, 31)}, 5)
    assert cases["report_stock_value, closed month"] == ({"day": date(2026, 10, 31)}, 1.5)


def test_every_command_has_a_case_or_a_reason():
    cases = (*commands.CASES, commands.BACKUP, commands.RESTORE, commands.AUDIT)
    names = set(commands.list_commands())
    timed = {name for name in names if any(f"{case.arguments} ".startswith(f"{name} ") for case in cases)}
    excused = {name for name in names if {name, name.split()[0]} & commands.NOT_TIMED.keys()}
    assert names - timed == excused
    assert commands.NOT_TIMED.keys() <= names | {name.split()[0] for name in names}


def test_every_page_has_a_case_or_a_reason(declared):
    rules = create_app(Settings(), connects=False).url_map.iter_rules()
    paths = {rule.rule for rule in rules if "GET" in rule.methods and not rule.arguments}
    beside_the_api = paths - {operation.path for operation in declared.values()}
    assert beside_the_api == pages.CONTENTS.keys() | pages.NOT_TIMED.keys()


def test_every_view_of_the_back_office_is_found_with_its_pages():
    views = set(pages.list_views(ROOT))
    folders = {path.parent.name for path in (ROOT / "store_manager/web/static/office").glob("*/view.js")}
    assert {view.split("/")[0] for view in views} == folders
    assert {"settings/taxes", "reports/stock-value"} <= views


def test_failures_come_first_then_what_is_over_its_limit_then_the_slowest():
    small = [Measurement(case, 0.5, 10) for case in ("quick", "slow", "over")]
    small.append(Measurement("refused", 0.1, None, failure="503"))
    large = [
        Measurement("quick", 0.5, 10, limit_s=1),
        Measurement("slow", 9, 2_000),
        Measurement("over", 2, 30, limit_s=1.5),
        Measurement("refused", 0.2, 4),
    ]
    assert measurements.describe({"small": small, "large": large}, max_rows=3).splitlines()[2:] == [
        "| refused | 0.10 → 0.20 |  | ? → 4 |  | FAILED (small): 503 |",
        "| over | 0.50 → 2.00 | 4.0 | 10 → 30 | 1.5 | TOO SLOW |",
        "| slow | 0.50 → 9.00 | 18.0 | 10 → 2,000 |  |  |",
        "",
        "3 of 4 cases are shown. Failed: 1. Over the limit: 1.",
    ]
