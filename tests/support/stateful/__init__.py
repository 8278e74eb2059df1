"""The stateful test: `machine` sends requests to the store, and `model` predicts each result."""

import pytest

pytest.register_assert_rewrite(f"{__name__}.machine")
