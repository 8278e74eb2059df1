"""A pytest plugin that makes random ids repeat in the files that count statements.

An id chooses the shards of its listings, and the first row of a shard costs a further statement.
"""

import os
import random

import pytest

from tests.support.database.statements import counted


@pytest.fixture(scope="module", autouse=True)
def _dice(request):
    if vars(request.module).get("counted") is not counted:
        yield None
        return
    with pytest.MonkeyPatch.context() as patch:
        dice = random.Random(request.node.nodeid)
        patch.setattr(os, "urandom", dice.randbytes)
        yield dice


@pytest.fixture(autouse=True)
def _ids_of_this_test(request, _dice):
    if _dice:
        _dice.seed(request.node.nodeid)
