"""The change of method, and the differences of a stocktake."""

from datetime import timedelta

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.services.system import upgrades
from tests.support.effects import Call, Refused, case
from tests.support.effects.reports import day
from tests.support.plugins.times import at

WHERE_AND_WHEN = {"?day": day(-5), "?location": "north"}


def upgrade_today(shop):
    """Two products got their stock two days ago. No value is stored, so their cost stands for the former one."""
    with at(clocks.now() - timedelta(days=2)):
        for product_id in (shop.product(5, cost=2), shop.product(5, cost=2)):
            shop.send("POST", f"/stocks/{product_id}/adjustments", {"delta": 5, "reason": "RECEIVED", "unit_cost": 4})
    metadata_rows.record(upgrades.FINISHED_AT, clocks.now().isoformat())
    shop.callback(metadata_rows.record, upgrades.FINISHED_AT, "")


@case("report_method_change")
def report(shop):
    upgrade_today(shop)
    return shop.pages("/journal/method-change", WHERE_AND_WHEN)


@case("export_method_change")
def export(shop):
    upgrade_today(shop)
    invalid = Refused("DMY", "REQUEST_INVALID")  # hledger has no use for these two
    vary = {"?date_order": invalid, "?tax_rate": invalid, "?layout": Refused("fec", "REQUEST_INVALID")}
    return Call("/journal/method-change/export?layout=hledger", vary=vary | WHERE_AND_WHEN)


@case("batch_counts")
def differences(shop):
    lines = [{"product_id": shop.product(5), "quantity": 3}]
    return Call("/batches/counts?preview=true", {"lines": lines}, {"?with_differences": "true"})
