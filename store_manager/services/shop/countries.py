"""What a country proposes to a new shop: its currency, time zones, taxes and cash rounding. The owner confirms them."""

from __future__ import annotations

from decimal import Decimal
from functools import cache
from importlib.resources import files
from typing import NamedTuple

from store_manager.money import CURRENCIES

_SHARED_CURRENCIES = {
    "EUR": "AD AT AX BE BG BL CY DE EE ES FI FR GF GP GR HR IE IT LT LU LV MC ME MF MQ MT NL PM PT RE SI SK SM VA YT",
    "USD": "AS BQ EC FM GU IO MH MP PR PW SV TC TL UM US VG VI",
    "AUD": "CC CX KI NF NR TV",
    "NZD": "CK NU PN TK",
    "GBP": "GG IM JE",
    "DKK": "FO GL",
    "CHF": "LI",
    "NOK": "SJ",
    "MAD": "EH",
    "XAF": "CF CG CM GA GQ TD",
    "XOF": "BF BJ CI GW ML NE SN TG",
    "XCD": "AG AI DM GD KN LC MS VC",
    "XCG": "CW SX",
    "XPF": "NC PF WF",
}
"""The code of any other currency begins with that of its country."""

_NOT_IN_SHOPS = "BOV CHE CHW CLF COU CUC MXV SLL UYI UYW VED ZWL"

_VAT_PERCENTS = """
AT=20 BE=21 BG=20 CH=8.1 CY=19 CZ=21 DE=19 DK=25 EE=24 ES=21 FI=25.5 GB=20 GR=24 HR=25 HU=27 IE=23 IS=24 IT=22
LT=21 LU=17 LV=21 MT=18 NL=21 NO=25 PL=23 PT=23 RO=21 SE=25 SI=22 SK=23
"""
"""The standard rates."""

_CASH_STEPS = {"0.05": "AU BE CA CH EE FI IE IT LI LT NL SK", "0.10": "NZ", "0.50": "DK", "1": "CZ NO SE", "5": "HU"}
"""The smallest coin in use, where that is more than the currency's minor unit."""

_PRESETS = {"FR": "france", "US": "sales-tax"}
"""Canada has none, because its taxes depend on the province."""


class Country(NamedTuple):
    """A country, and what is usual in it. None proposes nothing."""

    country: str
    currency: str | None
    timezones: list[str]
    preset: str | None
    percent: Decimal | None
    cash_step: Decimal | None


@cache
def list_all() -> list[Country]:
    """Return the countries that have a time zone."""
    zones: dict[str, list[str]] = {}
    for line in files("tzdata.zoneinfo").joinpath("zone.tab").read_text("utf-8").splitlines():
        if not line.startswith("#"):
            country, _, zone, *_ = line.split("\t")
            zones.setdefault(country, []).append(zone)
    currencies = {code[:2]: code for code in CURRENCIES - {*_NOT_IN_SHOPS.split()}}
    currencies |= {one: code for code, countries in _SHARED_CURRENCIES.items() for one in countries.split()}
    percents = {pair[:2]: Decimal(pair[3:]) for pair in _VAT_PERCENTS.split()}
    presets = dict.fromkeys(percents, "vat") | _PRESETS
    steps = {one: Decimal(step) for step, countries in _CASH_STEPS.items() for one in countries.split()}
    return [
        Country(one, currencies.get(one), zones[one], presets.get(one), percents.get(one), steps.get(one))
        for one in sorted(zones)
    ]
