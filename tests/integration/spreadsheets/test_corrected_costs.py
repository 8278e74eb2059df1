"""A first import has a wrong cost, and a second one has the right one."""

import pytest

from tests.support.database.keyspaces import reset
from tests.support.shop.shops import find_product, new_key

pytestmark = pytest.mark.one_location


@pytest.mark.parametrize("days_later", [0, 3])
def test_the_second_import_gives_the_imported_units_the_right_cost(app, database, command, travel, days_later):
    def run(cost, *options):
        content = f"sku,name,price,cost,quantity¶{sku},Mug,9.00,{cost},10¶"
        return command("import", "--yes", "--reference", new_key(), *options, content=content)

    def read_value():
        return app.test_client().get(f"/stocks/{find_product(sku).product_id}").json["value"]

    reset(database)
    sku = new_key()
    run("9.00")
    assert read_value() == "90.00"
    travel.by(days=days_later)
    assert "1 changed" in run("4.00", "--accept-cost", "2")
    assert read_value() == "40.00"
