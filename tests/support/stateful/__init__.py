"""The stateful test.

`machine` sends honest requests to the store, and `model` predicts each result. `clerk` tries to cheat, and `oracle`
judges what that has cost. `books` requires that the reports on stock value agree with each other.
"""

import pytest

pytest.register_assert_rewrite(*(f"{__name__}.{name}" for name in ("machine", "clerk", "oracle", "books")))
