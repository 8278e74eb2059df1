"""A file with new headers on the real database: a person confirms it once, and scripts never wait."""

import re
import shlex
from decimal import Decimal
from pathlib import Path

import pytest

from store_manager.app import create_app
from store_manager.cli.spreadsheets import import_questions
from store_manager.services.catalogue import suppliers
from tests.support.shop import shops
from tests.support.shop.shops import find_product, is_sold

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def sku(run):  # noqa: ARG001 - it changes the folder
    """The product of `list.csv`, a wholesaler's list whose headers no other test has."""
    sku = shops.new_key()
    Path("list.csv").write_text(f"Codice,Titolo,Prezzo,Listino,{sku}\n{sku},Tazza,3.20,9.50,\n")
    return sku


@pytest.fixture
def terminal(monkeypatch):
    monkeypatch.setattr(import_questions, "has_terminal", lambda: True)


def amounts_of(sku):
    product = find_product(sku)
    return str(product.price), str(product.cost)


@pytest.mark.usefixtures("terminal")
def test_on_a_terminal_new_headers_are_corrected_once_and_then_remembered(run, sku):
    shown = run("import", "list.csv", input="\n").stderr
    assert re.search(r"Kind: Products.*“Prezzo” +-> Price +3.20.*“Listino” +-> \? +9.50", shown, re.DOTALL)
    price, cost = (re.search(rf"(\d+)\. {label}(  |\n)", shown)[1] for label in ("Price", "Cost"))
    assert ("E-mail" in shown, is_sold(sku)) == (False, False)

    done = run("import", "list.csv", input=f"d\n{price}\n\n{cost}\n\ny\n")
    assert (done.exit_code, amounts_of(sku)) == (0, ("9.50", "3.20")), done.output
    Path("list.csv").write_text(Path("list.csv").read_text().replace("9.50", "9.90"))
    assert (run("import", "list.csv", input="y\n").exit_code, amounts_of(sku)) == (0, ("9.90", "3.20"))

    assert run("import", "list.csv", "--yes", "--column", "Listino=", "--column", "Prezzo=price").exit_code == 0
    assert "“Prezzo” -> price" in run("import", "list.csv", "--preview").stdout


@pytest.mark.usefixtures("terminal")
def test_on_a_terminal_a_refusal_leads_to_any_kind(run):
    mug = shops.new_product(5)
    Path("file.csv").write_text(f"SKU,Qty,{mug.sku}\n{mug.sku},12,\n")
    done = run("import", "file.csv", input="3\n2\nb\n3\n\ny\n")
    assert (done.exit_code, find_product(mug.sku).price) == (0, 12), done.output


def test_with_yes_an_unread_amount_stops_the_import_and_its_option_lets_it_go_on(run, sku):
    stopped = run("import", "list.csv", "--yes")
    assert (stopped.exit_code, is_sold(sku)) == (1, False)
    option = re.findall(r"\((--.*)\)", stopped.stderr)[0]
    assert run("import", "list.csv", "--yes", *shlex.split(option)).exit_code == 0
    assert find_product(sku).price == Decimal("9.50")


def test_without_a_terminal_nothing_waits_for_a_confirmation(run, sku, undo):
    done = run("import", "list.csv", input="y\n")
    assert ("“Listino” is not read, but may be" in done.stdout, is_sold(sku)) == (True, True)
    undo()
    assert not is_sold(sku)


def test_the_api_asks_only_on_request_and_remembers_the_kind(settings, database):
    mug, client = shops.new_product(), create_app(settings, database).test_client()

    def send(**query):
        return client.post("/spreadsheets", data=f"SKU,Price,{mug.sku}\n{mug.sku},3.20,", query_string=query)

    assert (send().json["kind"], send(confirmation="ask").json["reason"]) == ("prices", "unconfirmed")
    assert send(kind="costs", confirmation="given").status_code == 200
    assert [send(**query).json["kind"] for query in ({}, {"confirmation": "ask"})] == ["costs", "costs"]
    assert send(kind="prices", confirmation="given").status_code == 200
    assert send().json["kind"] == "prices", "headers that had two kinds tell neither"


@pytest.mark.usefixtures("terminal")
def test_a_layout_whose_rows_are_all_refused_is_not_remembered(run):
    sku = shops.new_key()
    Path("file.csv").write_text(f"SKU,Stock,{sku}\n{sku},12,\n")
    for _ in range(2):
        done = run("import", "file.csv", input="\n")
        assert ("confirm it" in done.stderr, "1 refused" in done.stdout) == (True, True), done.output
        assert "--as KIND" in done.stdout


def test_the_api_does_not_remember_a_layout_whose_rows_are_all_wrong(settings, database):
    client, content = create_app(settings, database).test_client(), f"SKU,Price,{shops.new_key()}\nA1,Mug,"
    given = client.post("/spreadsheets?confirmation=given", data=content)
    assert "not remembered" in " ".join(given.json["notes"])
    assert client.post("/spreadsheets?confirmation=ask", data=content).json["reason"] == "unconfirmed"


def test_a_refused_purchase_order_says_what_to_do(run):
    mug, supplier = shops.new_product(5), shops.new_key()
    Path("orders.csv").write_text(f"PO number,Supplier,SKU,Quantity\n{supplier},{supplier},{mug.sku},5\n")
    assert "not its number" in run("import", "orders.csv", "--as", "purchases", "--yes").stdout
    suppliers.create({"name": supplier})
    said = run("import", "orders.csv", "--as", "purchases", "--yes").stdout
    assert ("Give the product a cost" in said, "unit_cost" in said) == (True, False), said
