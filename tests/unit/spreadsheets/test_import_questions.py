"""What a person can type when the command shows how it reads a file."""

import pytest
from click.testing import CliRunner

from store_manager.cli.spreadsheets import import_questions
from store_manager.errors import SpreadsheetUnreadable
from tests.support.spreadsheets import read


@pytest.fixture
def answer(monkeypatch):
    """Types lines, and returns the options that follow from them, and what the terminal has shown."""
    monkeypatch.setattr(import_questions, "has_terminal", lambda: True)
    with pytest.raises(SpreadsheetUnreadable) as caught:
        read("SKU,Name,Price,Stock¶A1,Mug,9.00,4", can_confirm=True)

    def type_(*lines):
        options = {"kind": None, "named": {}, "is_confirmed": False, "reference": None}
        with CliRunner().isolation(input="\n".join(lines) + "\n") as (_, shown, *_):
            import_questions.ask(caught.value, options, may_ask=True)
            return options, shown.getvalue().decode()

    return type_


def test_the_kind_stays_when_a_column_is_assigned(answer):
    options, _ = answer("c", "0")
    assert (options["kind"], options["named"]) == ("products", {"@C": ""})


@pytest.mark.parametrize(("typed", "field"), [("cost", "cost"), (" Sale Price", "sale_price"), ("not read", "")])
def test_a_field_is_chosen_by_its_name(answer, typed, field):
    assert answer("c", typed)[0]["named"] == {"@C": field}


def test_a_kind_is_chosen_by_its_name(answer):
    assert answer("kind", "counted stock")[0]["kind"] == "stock"


def test_on_a_terminal_the_question_about_the_encoding_offers_only_encodings(monkeypatch):
    monkeypatch.setattr(import_questions, "has_terminal", lambda: True)
    with pytest.raises(SpreadsheetUnreadable) as caught:
        read("SKU,Name,Price\nA1,Café,9.00".encode("windows-1252"))
    options = {"kind": None, "named": {}, "goods": None, "encoding": None}
    with CliRunner().isolation(input="7\n1\n") as (_, shown, *_):
        import_questions.ask(caught.value, options, may_ask=True)
        assert "from the list, 1 to 6" in shown.getvalue().decode()
    assert options["encoding"] == "windows-1252"


def test_yes_confirms(answer):
    assert answer("y")[0]["is_confirmed"]


def test_an_answer_that_is_not_understood_gets_a_sentence(answer):
    _, shown = answer("n", "c", "costly", "99", "0")
    assert (shown.count("A to D"), shown.count("Type a number or a name")) == (1, 2)
