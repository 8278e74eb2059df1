"""Tax settings to start from. The owner is responsible for checking the rates."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from store_manager import money
from store_manager.errors import field_error


@dataclass(frozen=True)
class Preset:
    """Taxes as code, English name, French name and percent, and the tax codes of each class."""

    preset: str
    name: str
    name_fr: str
    taxes: tuple[tuple[str, str, str, str | None], ...]
    classes: dict[str, list[str]]
    language: str = "en"
    prices_include_tax: bool = False
    cash_step: Decimal | None = None

    @property
    def needs_percent(self) -> bool:
        """Whether the owner has to give the rate."""
        return any(percent is None for *_, percent in self.taxes)

    def settings(self, given_percent: Decimal | None) -> dict[str, Any]:
        """Return the settings that the preset changes. Without a `cash_step` of its own, it leaves the shop's."""
        return {
            "language": self.language,
            "prices_include_tax": self.prices_include_tax,
            **({"cash_step": self.cash_step} if self.cash_step else {}),
            "taxes": [
                {"code": code, "name": name, "name_fr": name_fr, "rates": [{"percent": percent or given_percent or 0}]}
                for code, name, name_fr, percent in self.taxes
            ],
            "tax_classes": [{"name": name, "taxes": codes} for name, codes in dict(self.classes, zero=[]).items()],
            "default_tax_class": "standard",
        }


_GST, _NICKEL = ("GST", "GST", "TPS", "5"), Decimal("0.05")
_FRENCH_RATES = {"standard": "20", "intermediate": "10", "reduced": "5.5", "super-reduced": "2.1"}

PRESETS = {
    one.preset: one
    for one in (
        Preset(
            "quebec",
            "Quebec",
            "Québec",
            (_GST, ("QST", "QST", "TVQ", "9.975")),
            {"standard": ["GST", "QST"], "reduced": ["GST"]},
            language="fr",
            cash_step=_NICKEL,
        ),
        Preset(
            "ontario",
            "Ontario",
            "Ontario",
            (("HST", "HST", "TVH", "13"), _GST),
            {"standard": ["HST"], "reduced": ["GST"]},
            cash_step=_NICKEL,
        ),
        Preset(
            "france",
            "France",
            "France",
            tuple((f"VAT{percent}", "VAT", "TVA", percent) for percent in _FRENCH_RATES.values()),
            {name: [f"VAT{percent}"] for name, percent in _FRENCH_RATES.items()},
            language="fr",
            prices_include_tax=True,
        ),
        Preset(
            "sales-tax",
            "One sales tax",
            "Une seule taxe de vente",
            (("TAX", "Sales tax", "Taxe de vente", None),),
            {"standard": ["TAX"]},
        ),
        Preset(
            "vat",
            "One rate of VAT",
            "Un seul taux de TVA",
            (("VAT", "VAT", "TVA", None),),
            {"standard": ["VAT"]},
            prices_include_tax=True,
        ),
    )
}


def expand(changes: dict[str, Any], currency: str) -> dict[str, Any]:
    """Replace `preset` and `percent` by the preset's settings. Other given settings win. Raises `RequestInvalid`."""
    changes = dict(changes)
    preset, percent = PRESETS.get(changes.pop("preset", "")), changes.pop("percent", None)
    if (percent is not None) != bool(preset and preset.needs_percent):
        raise field_error("percent", "must be given with the preset sales-tax or vat, and only with these")
    changes = preset.settings(percent) | changes if preset else changes
    if (changes.get("cash_step") or 0) % money.minor_unit(currency):
        raise field_error("cash_step", f"must be an amount in {currency}")
    return changes
