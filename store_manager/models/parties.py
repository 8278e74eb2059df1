"""Who sells and who buys on an invoice. Customers and the shop's settings have the same fields."""

from __future__ import annotations

from typing import Any

from cassandra.cqlengine import columns
from cassandra.cqlengine.usertype import UserType

from store_manager.models.exposure import RARELY_SET, writable

_COUNTRIES = """
AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW BY BZ CA CC CD
CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI FJ FK FM FO FR GA GB GD GE GF
GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO JP KE KG KH KI KM KN
KP KR KW KY KZ LA LB LC LI LK LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA
NC NE NF NG NI NL NO NP NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI
SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI
VN VU WF WS YE YT ZA ZM ZW
"""

ADDRESS = ("street", "postcode", "city", "country")
DETAILS = (*ADDRESS, "tax_number", "business_number")

_DETAILS: dict[str, tuple[str, str, dict[str, Any]]] = {
    "street": ("Street and number, for invoices", "12, rue Principale", {"maxLength": 200}),
    "postcode": ("Postal code", "H2X 1Y4", {"maxLength": 20}),
    "city": ("City, with the province or state if there is one", "Montréal QC", {"maxLength": 100}),
    "country": ("Country, as two letters of ISO 3166", "CA", {"enum": _COUNTRIES.split()}),
    "tax_number": ("VAT number, or another tax number", "FR32123456789", {"maxLength": 40}),
    "business_number": ("Number in the register of businesses", "123456789", {"maxLength": 200}),
}


def detail(name: str) -> columns.Text:
    """Return a new column for one of the `DETAILS`."""
    description, example, limits = _DETAILS[name]
    return writable(columns.Text(), description, example=example, minLength=1, **limits, **RARELY_SET)


class Party(UserType):
    """The seller or the buyer, as an invoice names them."""

    name = writable(columns.Text(), "Name of the business or person", example="Garage Roy", minLength=1, maxLength=200)
    street = detail("street")
    postcode = detail("postcode")
    city = detail("city")
    country = detail("country")
    tax_number = detail("tax_number")
    business_number = detail("business_number")
