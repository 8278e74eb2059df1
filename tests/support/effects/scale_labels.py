"""The shop's settings for scale labels."""

from store_manager.services.shop import shop as shop_settings
from tests.support.effects import Call, case


@case("change_shop")
def scale_labels(shop):
    usual = {"scale_label_layout": "FIVE_DIGITS", "scale_label_value": "QUANTITY"}
    shop.callback(lambda: shop_settings.change(usual))
    vary = {"scale_label_layout": "VERIFIER_AND_FOUR_DIGITS", "scale_label_value": "PRICE"}
    return Call("/shop", usual, vary=vary, read="/shop", only=tuple(usual))
