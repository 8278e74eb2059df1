"""The stateful test.

`machine` sends honest requests to the store, and `model` predicts each result. `clerk` tries to cheat, and `oracle`
judges what that has cost. `books` requires that the reports on stock value agree with each other.
`shelves` compares what the store offers with a real shelf.
"""

import pytest

pytest.register_assert_rewrite(*(f"{__name__}.{name}" for name in ("machine", "clerk", "oracle", "books", "shelves")))
