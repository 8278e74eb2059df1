"""Zero is refused by name wherever the document excludes it. `integration/http/test_zeros.py` has the other fields."""

import re
from uuid import UUID

import pytest

from tests.support.effect_operations import DOCUMENT, OPERATIONS, find_model
from tests.support.zeros import ABOVE_ZERO


def with_zero(schema, names):
    """Return a value that has only the named member, which is 0, and the name that an error gives this member."""
    if "items" in schema:
        item, param = with_zero(schema["items"], names)
        return [item], f"[0]{param}"
    if not names:
        return 0, ""
    member, param = with_zero((find_model(schema) or schema)["properties"][names[0]], names[1:])
    return {names[0]: member}, f".{names[0]}{param}"


def describe_errors(response):
    """An error of `loyalty` names the member in its message, so that is moved to the field's name."""
    errors = " ".join(f"{error['param']}: {error['message']}" for error in response.json["errors"])
    return errors.replace("loyalty: ", "loyalty.")


@pytest.mark.parametrize("operation", ABOVE_ZERO)
def test_zero_is_refused_where_the_document_asks_for_more(client, operation):
    method, route, _ = OPERATIONS[operation]
    path = re.sub(r"\{\w+\}", "1", re.sub(r"\{\w+_id\}", str(UUID(int=1)), route))
    for field in ABOVE_ZERO[operation]:
        if field.startswith("?"):
            param = field.removeprefix("?")
            response = client.open(path, method=method, query_string={param: 0})
        else:
            content = DOCUMENT["paths"][route][method.lower()]["requestBody"]["content"]["application/json"]
            body, param = with_zero(content["schema"], field.split("."))
            response = client.open(path, method=method, json=body)
        assert response.status_code == 400, (field, response.text)
        assert f"{param.removeprefix('.')}: must be at least" in describe_errors(response), field
