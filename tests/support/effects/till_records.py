"""The uploads and waivers of tills after a restore."""

from store_manager.dao import metadata as metadata_rows
from store_manager.services.privacy import erasures
from store_manager.services.system import restores
from tests.support.effects import Call, Refused, case
from tests.support.shop import shops
from tests.support.shop.tills import configured_shop


def restored_till(shop):
    restores.record()
    shop.callback(lambda: metadata_rows.record(restores.RESTORED, ""))
    return shop.enter_context(configured_shop())


@case("upload_till_records")
def upload_till_records(shop):
    restored_till(shop)
    vary = {"records": ["altered"], "till": Refused("unknown", "REQUEST_INVALID")}
    return Call("/restore/uploads", {"records": []}, vary)


@case("check_erasures")
def check_erasures(_shop):
    user_id = shops.new_user().user_id
    erasures.erase(user_id, None)
    return Call("/restore/erasure-checks", {"user_ids": []}, {"user_ids": [str(user_id)]})


@case("waive_till")
def waive_till(shop):
    vary = {"till": Refused("unknown", "REQUEST_INVALID")}
    return Call("/restore/waivers", {"till": restored_till(shop)}, vary, only=("waiting",))
