"""What Swagger cannot say about a request: its values, what it leaves for later ones, and what it must answer."""

from __future__ import annotations

from dataclasses import KW_ONLY, dataclass, field
from typing import Any

Json = dict[str, Any]


@dataclass(frozen=True)
class Example:
    """One request of the collection. Its values may name a variable, as in `{{order_id}}`."""

    operation: str
    path: str | tuple[str, ...] = ()
    """The values in its path. By default, each is the variable that has the name of the parameter."""

    _: KW_ONLY
    name: str = ""
    """By default, the summary in Swagger."""

    note: str = ""
    """What a reader must know beyond the description in Swagger."""

    body: Json | str | None = None
    """JSON, or the text of a file. By default, the example in Swagger."""

    query: dict[str, str] = field(default_factory=dict)
    headers: dict[str, str] = field(default_factory=dict)
    status: int | None = None
    """By default, the first one in Swagger."""

    saves: str | dict[str, str] = field(default_factory=dict)
    """The field of the response that becomes a variable, or several variables with their expressions on `answer`."""

    checks: tuple[str, ...] = ()
    """Conditions on `answer`, in JavaScript."""

    before: str = ""
    """JavaScript that runs before the request."""

    needs: tuple[str, ...] = ()
    """Variables of `OPTIONS` in `examples`. While one of them is not set, the request is skipped."""

    as_browser: bool = False
    """Whether it sends the cookies and the `Origin` of a page, in place of the access key."""

    @property
    def saved_variables(self) -> dict[str, str]:
        """The variables that it sets, each with its expression."""
        return {self.saves: f"answer.{self.saves}"} if isinstance(self.saves, str) else self.saves
