"""The import demands no more of a row than the store needs. `¶` is a line end."""

from decimal import Decimal

import pytest

from store_manager.services.spreadsheets.readers import rows as read_rows
from tests.support.shop.shops import find_product, new_key

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def client(app):
    return app.test_client()


@pytest.fixture
def post(client):
    return lambda content, **query: (
        client.post("/spreadsheets", data=content.replace("¶", "\n"), query_string=query).json
    )


@pytest.fixture
def family():
    """A last name that no other test has."""
    return new_key().replace("-", "")


@pytest.fixture
def customers(client, family):
    def list_values(*fields):
        found = client.get("/users", query_string={"search": family}).json["users"]
        return sorted([one[field] for field in fields] for one in found)

    return list_values


def test_a_customer_comes_in_without_a_wrong_optional_cell(command, post, family, customers):
    rows = [
        f"Anna {family},a@example.com; b@example.com,555 0101,no",
        f"Bo {family},none,555 0102,",
        f"Cy {family},none,,maybe",
        f"Di {family},{family}@example.com,{'555 0104 or ' * 30}ask,",
    ]
    content = "¶".join(["Name,Email,Phone,Tax exempt", *rows])
    wrong = [(one["cell"], one["refuses_row"]) for one in post(content)["wrong"]]
    assert wrong == [(cell, False) for cell in ("B2", "B3", "B4", "D4", "C5")]
    for _ in range(2):
        said = command("import", "--yes", content=content, status=1)
        assert "4 rows imported without a wrong optional cell" in said
        assert "B2: “a@example.com; b@example.com” is not a single e-mail address" in said
        assert customers("name", "email", "phone") == [
            [f"Anna {family}", None, "555 0101"],
            [f"Bo {family}", None, "555 0102"],
            [f"Cy {family}", None, None],
            [f"Di {family}", f"{family}@example.com", None],
        ]
    corrected = post(f"Name,Email,Phone¶Anna {family},a{family}@example.com,555 0101")
    assert [one["reason"] for one in corrected["surprises"]] == ["same_name_and_phone"]


def test_a_wrong_address_keeps_out_a_customer_who_could_come_in_twice_or_has_no_name(command, family, customers):
    rows = [
        f"Anna {family},none,10.37",
        f"Bo {family},none,0.00",
        ",none,",
        f"Cy {family},{family}@example.com,",
        f"Cyril {family},{family}@example.com,",
    ]
    said = command("import", "--yes", content="¶".join(["Name,Email,Store credit", *rows]), status=1)
    assert "3 rows with a wrong cell left out" in said
    assert "B2: Correct or empty this cell first, because the customer brings a balance" in said
    assert customers("name") == [[f"Bo {family}"], [f"Cy {family}"]]


def test_a_file_whose_customer_was_left_out_by_1_4_can_be_imported_again(command, family, customers, monkeypatch):
    content = f"Name,Email,Store credit¶Anna {family},none,¶Bo {family},{family}@example.com,10.37"
    with monkeypatch.context() as older:
        older.setattr(read_rows, "_OPTIONAL_OF_CUSTOMER", frozenset())
        command("import", "--yes", content=content, status=1)
    assert customers("name") == [[f"Bo {family}"]]
    assert "Done: 1 new, 1 unchanged" in command("import", "--yes", content=content, status=1)
    assert "2 rows imported before" in command("import", "--yes", content=content, status=1)
    assert customers("name") == [[f"Anna {family}"], [f"Bo {family}"]]


def test_customers_need_no_column_of_contacts_once_the_kind_is_given(command, post, family, customers):
    content = f"Name,Street,City¶Anna {family},1 Main St,Rome"
    assert post(content)["reason"] == "no_header"
    assert post(content, kind="customers")["notes"] == []
    for _ in range(2):
        command("import", "--yes", "--as", "customers", content=content)
    assert customers("name", "street", "city") == [[f"Anna {family}", "1 Main St", "Rome"]]
    only_names = post("Who,Remark¶Bo Roy,late", kind="customers", columns='{"Who": "name"}')
    assert [line["values"] for line in only_names["lines"]] == [{"name": "Bo Roy"}]


def test_one_column_is_the_sku_and_the_name_of_new_products(command, post, client):
    wall, base, price_header = f"W0930 {new_key()}", f"B12-{new_key()}", new_key()
    content = f"ITEM #,{price_header}¶WALL CABINETS,¶{wall},360.37"
    price = ("--column", f"{price_header}=price")
    said = command("import", "--yes", "--as", "products", "--column", "@A=sku", *price, content=content, status=1)
    assert "--column HEADER=sku_and_name" in said

    sheet = post(content, columns=f'{{"ITEM #": "sku_and_name", "{price_header}": "price"}}')
    assert [line["values"] for line in sheet["lines"]] == [{"sku": wall, "name": wall, "price": "360.37"}]
    assert (sheet["columns"][0]["read_as"], sheet["columns"][0]["field"]) == ("sku_and_name", "sku")
    command("import", "--yes", "--column", "ITEM #=sku", "--column", "ITEM #=name", *price, content=content)
    assert find_product(wall).name == wall

    client.patch(f"/products/{find_product(wall).product_id}", json={"name": "Wall cabinet"})
    command("import", "--yes", content=f"ITEM #,{price_header}¶{wall},371.13¶{base},410¶4.00638E+12,5", status=1)
    products = [find_product(sku) for sku in (wall, base)]
    assert [(one.name, one.price) for one in products] == [("Wall cabinet", Decimal("371.13")), (base, 410)]
