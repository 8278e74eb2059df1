"""Finds the store's warnings in its source, each with the pattern of its message.

| warning                           | is found as                                                              |
|-----------------------------------|--------------------------------------------------------------------------|
| a note of an import               | a sentence of `spreadsheets.en.json` that ends with a full stop, and     |
|                                   | that no `raise` or `Question` names                                      |
| a surprise of an import           | a reason of `surprises.REASONS`                                          |
| an alarm                          | a code of `alarms.en.json`                                               |
| a finding, a flag or a remark     | a member of its enum                                                     |
| a log event                       | a call of `warning`, or the `postponed_event` of a job                   |
| a warning of a command            | a text that begins with "Warning:", or a warning for the journal         |
| a reason of `/health`, and others | a sentence in a function, variable or argument that is named for         |
|                                   | warnings, or in a function that promises to "Return a warning"           |
"""

import ast
import re
from dataclasses import dataclass
from pathlib import Path
from string import Formatter
from unittest.mock import Mock

import store_manager
from store_manager.maintenance.audit.findings import Code
from store_manager.models.order_money import FlagKind
from store_manager.models.till_records import Remark
from store_manager.services.spreadsheets import faults, surprises
from store_manager.services.system import alarms
from store_manager.services.upkeep import jobs
from store_manager.settings import Settings

PACKAGE = Path(store_manager.__file__).parent

REFUSALS = {
    *("old_excel", "no_encoding_fits", "one_column", "unclear_column", "no_costs", "no_rows", "rows_skipped"),
    *("invoice_booked", "pack_row_wrong"),
}
"""These sentences of an import refuse a file or a row, although no `raise` names them. So do all named `unused_…`."""

NAMED_FOR_WARNINGS = re.compile(r"(warnings?|\breasons|remark_on_\w+)$")
PROMISES_A_WARNING = re.compile(r"(Return|Yield) a warning")
MIN_WORDS = 5
"""A shorter text is only a part of a sentence."""


@dataclass(frozen=True)
class Entry:
    """A warning. Each `{}` in its `template` stands for any text."""

    place: str
    template: str

    @property
    def is_relay(self):
        """Whether it only passes on the words of others, so that no message tells where it comes from."""
        return not re.search("[a-z]", self.template.removeprefix("Warning:"))

    def is_asserted_by(self, producer):
        if self.is_relay and self.place != _name_function(producer.relayed_by):
            return False
        pattern = re.compile(".*".join(map(re.escape, self.template.split("{}"))))
        return any(map(pattern.search, producer.messages))


def _name_function(function):
    return function and f"{function.__module__}.{function.__name__}"


def list_all():
    return [*_list_notes(), *_list_codes(), *_list_sentences()]


def _list_notes():
    raised = {
        node.value
        for path in (PACKAGE / "services/spreadsheets").rglob("*.py")
        for statement in ast.walk(ast.parse(path.read_bytes()))
        if _is_refusal(statement)
        for node in ast.walk(statement)
        if isinstance(node, ast.Constant)
    }
    for reason, sentence in faults.sentences("en").items():
        is_refusal = reason in raised or reason in REFUSALS or reason.startswith("unused_")
        is_surprise = reason.removesuffix("_in_file") in surprises.REASONS
        if is_surprise or (sentence.endswith(".") and not is_refusal):
            parts = [text + ("{}" if name else "") for text, name, *_ in Formatter().parse(sentence)]
            yield Entry(reason, "".join(parts))


def _is_refusal(node):
    match node:
        case ast.Raise() | ast.Call(func=ast.Name(id="Question")):
            return True
    return False


def _list_codes():
    codes_by_kind = {
        "alarm": alarms.list_codes(),
        "finding": Code,
        "flag": FlagKind,
        "remark": Remark,
        "log": {job.postponed_event for job in jobs.list_jobs(Settings(), Mock())},
    }
    return [Entry(str(code), f"{kind} {code}: ") for kind, codes in codes_by_kind.items() for code in codes]


def _list_sentences():
    for path in sorted(PACKAGE.rglob("*.py")):
        source = path.read_text(encoding="utf-8")
        if re.search(r"(?i)warning|\breasons\b|remark_on_|journald\.say", source):
            module = ".".join(path.relative_to(PACKAGE.parent).with_suffix("").parts)
            yield from find_in_source(source, module)


def find_in_source(source, module):
    """Return the log events and the sentences with which a module warns."""
    return list(_walk(ast.parse(source), module, module, is_about_warnings=False))


def _walk(node, module, place, *, is_about_warnings):
    is_docstring = isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)
    if is_docstring or isinstance(node, ast.Raise):
        return
    if template := _read_template(node):
        is_sentence = len(template.split()) >= MIN_WORDS
        if re.match(r"Warning: .", template) or (is_about_warnings and is_sentence):
            yield Entry(place, template)
        return
    if isinstance(node, ast.FunctionDef):
        place = f"{module}.{node.name}"
    if event := _read_logged_warning(node):
        yield Entry(event, f"log {event}: ")
        return
    is_about_warnings = is_about_warnings or _is_about_warnings(node)
    for child in ast.iter_child_nodes(node):
        yield from _walk(child, module, place, is_about_warnings=is_about_warnings)


def _read_template(node):
    match node:
        case ast.Constant(value=str(text)):
            return text.strip()
        case ast.JoinedStr(values=parts):
            return "".join(part.value if isinstance(part, ast.Constant) else "{}" for part in parts).strip()
    return None


def _read_logged_warning(node):
    match node:
        case ast.Call(func=ast.Attribute(attr="warning"), args=[ast.Constant(value=event)]):
            return event
    return None


def _is_about_warnings(node):
    match node:
        case ast.FunctionDef(name=name):
            has_priority = any(getattr(one, "attr", None) == "WARNING" for one in ast.walk(node))
            has_promise = PROMISES_A_WARNING.match(ast.get_docstring(node) or "")
            return has_priority or has_promise or NAMED_FOR_WARNINGS.search(name)
        case ast.Assign(targets=[ast.Name(id=name)]) | ast.AugAssign(target=ast.Name(id=name)):
            is_mapping = isinstance(node.value, ast.DictComp)  # such `reasons` explain refusals
            return name.islower() and not is_mapping and NAMED_FOR_WARNINGS.search(name)
        case ast.keyword(arg=str(name)):
            return NAMED_FOR_WARNINGS.search(name)
        case ast.Call(func=ast.Attribute(attr="append", value=receiver)):
            return NAMED_FOR_WARNINGS.search(ast.unparse(receiver))
        case ast.Call(func=ast.Attribute(attr="say", value=ast.Name(id="journald")), args=[_]):
            return True
    return False
