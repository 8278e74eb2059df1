"""A supplier's files on the real database: the import asks, changes only costs, and leads with what surprises."""

import re
import shlex
from decimal import Decimal

import pytest

from store_manager.services.catalogue import products
from store_manager.services.stock import balances
from tests.support.shop import shops
from tests.support.shop.shops import find_product, is_sold

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def mug():
    product = shops.new_product(5, name=f"Mug {shops.new_key()}")
    return products.change(product.product_id, {"price": Decimal(9), "cost": Decimal(3)}, None)


@pytest.fixture
def supplier_list(mug, tmp_path):
    file = tmp_path / "list.csv"
    file.write_text(f"Item code,Description,Price,RRP,{mug.sku}\n{mug.sku},MUG WHT,3.20,9.50\nX{mug.sku},CUP,2,6\n")
    return str(file)


def values_of(product):
    now = find_product(product.sku)
    return now.name, now.price, now.cost


def test_with_yes_a_supplier_s_list_stops_and_names_the_option_that_changes_only_costs(run, mug, supplier_list, undo):
    stopped = run("import", supplier_list, "--yes")
    assert (stopped.exit_code, values_of(mug)) == (1, (mug.name, 9, 3))
    assert re.findall(r"\((--.*)\)", stopped.stderr) == [
        "--as costs",
        "--column Price=price",
        "--as products --column Price=cost --column RRP=price",
    ]
    doubted = run("import", supplier_list, "--yes", "--as", "costs")  # the supplier has another name for the mug
    assert (doubted.exit_code, "--match ROW=SKU" in doubted.stdout, values_of(mug)) == (1, True, (mug.name, 9, 3))
    done = run("import", supplier_list, "--yes", "--as", "costs", "--column", "Item code=sku")
    assert (done.exit_code, values_of(mug), is_sold(f"X{mug.sku}")) == (0, (mug.name, 9, Decimal("3.20")), False)
    undo()
    assert values_of(mug) == (mug.name, 9, 3)


def test_the_command_asks_and_its_preview_leads_with_the_surprises(run, mug, supplier_list):
    assert "Run the command again with the option" in run("import", supplier_list, input="").stderr
    lines = run("import", supplier_list, input="2\nn\n").stdout.partition("list.csv: ")[2].splitlines()
    assert lines[1:4] == [
        "Check these changes first:",
        f"  row 2: The price of “{mug.name}” falls from 9.00 to 3.20",
        f"  row 2: “{mug.name}” is renamed “MUG WHT”",
    ]
    assert values_of(mug) == (mug.name, 9, 3)
    assert run("import", supplier_list, "--match", f"2={mug.sku}", input="1\ny\n").exit_code == 0
    assert values_of(mug) == (mug.name, 9, Decimal("3.20"))


def test_the_next_list_is_asked_about_after_its_products_came_in(run, mug, supplier_list):
    assert run("import", supplier_list, input="3\ny\n").exit_code == 0
    assert values_of(mug) == ("MUG WHT", Decimal("9.50"), Decimal("3.20"))
    assert "(--as costs)" in run("import", supplier_list, "--yes").stderr


def test_a_list_without_codes_finds_its_products_by_name(run, mug, tmp_path):
    file = tmp_path / "odoo.csv"
    file.write_text(f"Vendor,Product Name,Price,Quantity,Delivery Lead Time\nA,{mug.name},3.50,24,5\nA,?,1,1,1\n")
    assert run("import", str(file), input="1\ny\n").exit_code == 0
    assert (values_of(mug), balances.get(mug.product_id).on_hand) == ((mug.name, 9, Decimal("3.50")), 5)


def test_a_delivery_adds_its_cases_and_offers_its_costs(run, mug, tmp_path):
    file = tmp_path / "note.csv"
    file.write_text(f"SKU,Qty,Unit,Units per case,Unit cost\n{mug.sku},2,case,12,3.40\n")
    done = run("import", str(file), input=f"2\n{shops.new_key()}\ny\n")
    assert (balances.get(mug.product_id).on_hand, find_product(mug.sku).cost) == (29, 3), done.output
    offered = shlex.split(done.stdout.partition("To take its costs: store-manager ")[2].splitlines()[0])
    assert run(*offered, "--yes").exit_code == 0
    assert (balances.get(mug.product_id).on_hand, find_product(mug.sku).cost) == (29, Decimal("3.40"))


@pytest.mark.parametrize(
    ("content", "reasons"),
    [
        ("SKU,Price¶{sku},4.51", []),
        ("SKU,Price¶{sku},4.50", ["price_halved"]),
        ("SKU,Name,Price¶{sku},Cup,2.99", ["below_cost", "price_halved", "renamed"]),
        ("SKU,Cost¶{sku},9.10", []),  # a question
        ("SKU,Name,Price,Cost¶X{sku},Cup,2,3", ["below_cost"]),
        ("SKU,Name,Price¶{sku},{name} ,9", []),
    ],
)
def test_the_api_lists_the_surprises(app, mug, content, reasons):
    data = content.format(sku=mug.sku, name=mug.name.upper()).replace("¶", "\n").encode()
    sheet = app.test_client().post("/spreadsheets", data=data, content_type="text/csv").json
    assert [one["reason"] for one in sheet["surprises"]] == reasons
