"""The sums that are checked in every response: their rules, the plugin, and that the table has every total."""

import pytest

from tests.support import toy_projects
from tests.support.sums import SUMS, WITHOUT_TOTAL, Sum, check_running_debt, check_shares_of_taxes

SALE = {
    "total": "7.00",
    "cost": None,
    "taxes": [{"code": "GST", "amount": "1.00"}, {"code": "QST", "amount": "2.00"}],
    "lines": [
        {"kind": "Goods", "amount": "9.00", "taxes": [{"code": "GST", "amount": "2.00"}]},
        {"kind": "Refund", "amount": "2.00", "taxes": [{"code": "QST", "amount": "1.00"}]},
    ],
}


@pytest.mark.parametrize(
    ("rule", "breaches"),
    [
        (Sum("total = lines.amount"), ["7.00 = 11.00"]),
        (Sum("total = lines.amount", when=lambda sale: not sale["taxes"]), []),
        (Sum("total = lines[kind=GOODS].amount - lines[kind!=GOODS].amount"), []),
        (Sum("total = lines[kind=FEE].amount"), ["7.00 = 0"]),
        (Sum("total = cost"), []),
        (Sum("taxes.amount = lines.taxes.amount"), []),
        (
            Sum("taxes.amount = lines.taxes.amount", per="code"),
            ["1.00 = 2.00 for the code GST", "2.00 = 1.00 for the code QST"],
        ),
    ],
)
def test_an_equation_adds_the_chosen_entries_of_each_group(rule, breaches):
    assert list(rule(SALE)) == [f"{rule.equation} is {breach}" for breach in breaches]


def test_a_statement_whose_last_debt_is_right_may_have_a_wrong_line():
    lines = [{"amount": "5.00", "debt": "5.00"}, {"amount": "-2.00", "debt": "4.00"}]
    breaches = check_running_debt({"brought_forward": "1.00", "lines": lines})
    assert list(breaches) == ["the line 0 leaves a debt of 5.00, in place of 6.00"]


@pytest.mark.parametrize(("shares", "wrong_lines"), [(("1.00", "3.00"), 0), (("1.01", "2.99"), 0), (("2.00",) * 2, 2)])
def test_a_share_of_a_tax_may_differ_from_the_exact_one_only_by_rounding(shares, wrong_lines):
    lines = [
        {"line": number, "total": total, "discount": "0.00", "taxes": [{"code": "VAT", "amount": share}]}
        for number, (total, share) in enumerate(zip(("10.00", "30.00"), shares, strict=True))
    ]
    order = {"prices_include_tax": False, "taxes": [{"code": "VAT", "percent": 10, "amount": "4.00"}], "lines": lines}
    assert len(list(check_shares_of_taxes(order))) == wrong_lines


# The plugin

WITH_A_WRONG_LINE = """
import threading
import pytest
from store_manager.models.orders import Order
from store_manager.services.orders import lifecycle
from store_manager.services.requests.paging import Page
from tests.support.mocked_services import ID, ORDER, ROW, serve, serve_orders

WRONG = Order((ROW.replace(total=ROW.total + 1),))

@pytest.fixture
def read(client, monkeypatch):
    def read(order, **headers):
        serve(monkeypatch, lifecycle, "get", order)
        assert client.get(f"/orders/{ID}", headers=headers).status_code == 200
    return read

@pytest.fixture
def reads_afterwards(read):
    yield
    read(WRONG)

def test_right(read): read(ORDER)
def test_wrong(read): read(WRONG)
def test_wrong_in_a_fixture(reads_afterwards): pass
def test_wrong_in_a_thread(read):
    (thread := threading.Thread(target=read, args=[WRONG])).start()
    thread.join()
def test_wrong_in_a_compressed_page(client, monkeypatch):
    serve_orders(monkeypatch, Page([ORDER] * 19 + [WRONG], None))
    assert client.get("/orders", headers={"Accept-Encoding": "gzip"}).content_encoding == "gzip"
def test_wrong_inside_a_mask(read): read(WRONG, **{"X-Fields": "total,lines{payable}"})
def test_wrong_outside_a_mask(read): read(WRONG, **{"X-Fields": "total,lines{sku}"})
@pytest.mark.breaks_sums
def test_wrong_on_purpose(read): read(WRONG)
"""


@pytest.mark.slow
def test_a_wrong_part_in_any_response_fails_the_test_that_got_it(tmp_path):
    toy_projects.write_files(tmp_path, {"tests/integration/test_sample.py": WITH_A_WRONG_LINE})
    plugins = ("-ptests.support.plugins.sums", "-ptests.support.database.without_database")
    run = toy_projects.run_pytest(tmp_path, *plugins)
    assert sorted(run.passed) == ["right", "wrong_in_a_fixture", "wrong_on_purpose", "wrong_outside_a_mask"]
    assert "::test_wrong_in_a_fixture ERROR" in run.output
    assert "4 failed, 4 passed, 1 error" in run.output
    failures = run.output.partition("short test summary")[0]
    assert failures.count(": Order: total = lines.payable is 59.98 = 60.98") == 4
    assert "GET /orders: OrderSummary: total = lines.payable is 59.98 = 60.98" in failures


# The table


@pytest.fixture(scope="module")
def schemas(store_app):
    """The fields of each schema that a response has."""
    document = store_app.test_client().get("/swagger.json").json
    operations = [one for path in document["paths"].values() for key, one in path.items() if key != "parameters"]
    waiting = [response.get("schema", {}) for operation in operations for response in operation["responses"].values()]
    found = {}
    while waiting:
        name = name_schema(waiting.pop())
        if name and name not in found:
            found[name] = document["definitions"][name]["properties"]
            waiting += found[name].values()
    return found


def name_schema(field):
    """Return the name of the schema of a field or of its entries, or an empty text."""
    inner = field.get("items") or field.get("allOf", [field])[0]
    return inner.get("$ref", "").rpartition("/")[2]


def has_amount(fields):
    return any(field.get("format") == "decimal" for field in fields.values())


def list_added_fields(schemas):
    """Yield each field on the path of a `Sum`, as `Schema.field`. Raises KeyError for one that Swagger lacks."""
    for owner, rules in SUMS.items():
        for path in (path for rule in rules if isinstance(rule, Sum) for path in rule.paths):
            schema = owner
            for name in path:
                yield f"{schema}.{name}"
                schema = name_schema(schemas[schema][name])


def test_every_list_of_amounts_beside_an_amount_is_in_a_sum_or_has_a_reason(schemas):
    lists = {
        f"{schema}.{name}"
        for schema, fields in schemas.items()
        for name, field in fields.items()
        if has_amount(fields) and "items" in field and has_amount(schemas.get(name_schema(field), {}))
    }
    assert lists - set(list_added_fields(schemas)) == WITHOUT_TOTAL.keys(), "see tests/support/sums.py"
