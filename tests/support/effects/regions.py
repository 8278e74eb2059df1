"""The currency and the time zone of the shop."""

from store_manager.services.shop import shop as shop_settings
from tests.support.effects import Call, Refused, case


@case("change_shop")
def region(shop):
    shop.product()
    shop.callback(lambda: shop_settings.change({"chosen_timezone": None}))
    vary = {"currency": Refused("EUR", "CONFLICT"), "timezone": "Europe/Paris"}
    return Call("/shop", {"currency": "CAD", "timezone": "UTC"}, vary=vary, read="/shop", only=tuple(vary))
