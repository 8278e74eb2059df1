"""A postal address in the form of its country."""

from __future__ import annotations

from functools import cache
from importlib.resources import files

_USUAL_FORM = "{postcode} {city}\n{province}"
_FORMS = {
    **dict.fromkeys(("AU", "CA", "IN", "JP", "NZ", "SG", "US"), "{city} {province} {postcode}"),
    **dict.fromkeys(("GB", "GG", "IE", "IM", "JE", "ZA"), "{city}\n{province}\n{postcode}"),
    **dict.fromkeys(("AR", "IT", "MX"), "{postcode} {city} {province}"),
    "BR": "{city} {province}\n{postcode}",
}


def write(place: object, home: str | None) -> str:
    """Return the lines of a shop's or a party's address. They name its country, in English, unless that is `home`."""
    parts = {name: getattr(place, name) or "" for name in ("street", "postcode", "city", "province", "country")}
    parts["postcode"] = parts["postcode"].upper()
    country = parts["country"]
    lines = [parts["street"], *_FORMS.get(country, _USUAL_FORM).format(**parts).split("\n")]
    if country != home:
        lines.append(_read_country_names().get(country, country))
    return "\n".join(" ".join(line.split()) for line in lines if line.strip())


@cache
def _read_country_names() -> dict[str, str]:
    rows = (files("tzdata") / "zoneinfo" / "iso3166.tab").read_text("utf-8").splitlines()
    return {row[:2]: row[3:] for row in rows if not row.startswith("#")} | {"GB": "United Kingdom"}
