"""Each table of `tests/support/rules` holds for its pure rule, and no route of a rule is forgotten."""

import pytest

from tests.support.effect_operations import OPERATIONS
from tests.support.rules.table import RULES


@pytest.mark.parametrize(
    ("rule", "name"), [(rule.name, name) for rule in RULES.values() if rule.compute for name in rule.examples]
)
def test_the_pure_rule_gets_an_example_right(rule, name):
    given, expected = RULES[rule].examples[name]
    figures = RULES[rule].compute(given)
    assert {name: figures.get(name, "missing") for name in expected} == expected


@pytest.mark.parametrize("rule", RULES.values(), ids=RULES)
def test_each_operation_that_uses_a_rule_has_an_adapter_or_a_reason(rule):
    users = {operation for operation, (_, _, fields) in OPERATIONS.items() if rule.is_used_by(fields)}
    adapted = {adapter.operation for adapter in rule.adapters}
    assert users, "no operation has the rule's fields"
    assert users - adapted == rule.left_out.keys(), f"add an adapter to the rule `{rule.name}` in tests/support/rules"


@pytest.mark.parametrize("rule", RULES.values(), ids=RULES)
def test_each_adapter_gets_an_example(rule):
    examples = [rule.examples[name] for name in rule.by_route]
    assert [adapter.name for adapter in rule.adapters if not any(map(adapter.expect, examples))] == []
