"""All rules, by their names."""

from tests.support.rules.payments import PAYMENTS
from tests.support.rules.prices import PRICES
from tests.support.rules.product_values import PRODUCT_VALUES
from tests.support.rules.refunds import REFUNDS
from tests.support.rules.stocked_goods import STOCKED_GOODS

RULES = {rule.name: rule for rule in (PRICES, PAYMENTS, REFUNDS, PRODUCT_VALUES, STOCKED_GOODS)}
