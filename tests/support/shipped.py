"""The Models and namespaces of the project itself, without those that a learner has added in modules named `my_….py`.

Only these have to be in the manual, in the Postman collection and in the tests' own lists.
"""

import sys

from store_manager import app, models

_LEARNERS = {
    name: module for name, module in sys.modules.items() if name.startswith("store_manager.") and ".my_" in name
}

MODELS = tuple(model for model in models.MODELS if model.__module__ not in _LEARNERS)
NAMESPACES = tuple(ns for ns in app.NAMESPACES if all(getattr(one, "ns", None) is not ns for one in _LEARNERS.values()))
