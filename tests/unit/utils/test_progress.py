"""A long task shows its progress also when the output is no terminal."""

from queue import SimpleQueue

import pytest

from store_manager.utils import progress


@pytest.mark.parametrize(
    ("total", "expected"), [(2000, "Importing, 1,200 of 2,000"), (None, "Importing, 1,200 so far")]
)
def test_lines_go_to_stderr_while_the_task_is_silent(monkeypatch, total, expected):
    lines = SimpleQueue()
    monkeypatch.setattr(progress, "FIRST_LINE_AFTER_S", 0)
    monkeypatch.setattr(progress, "LINE_EVERY_S", 0.001)
    monkeypatch.setattr(progress.click, "echo", lambda text, err: lines.put((text, err)))
    with progress.showing_task("Importing", total) as advance:
        first, is_on_stderr = lines.get(timeout=30)
        advance(1200)
        while (later := lines.get(timeout=30)[0]) == first:
            pass
    assert is_on_stderr
    assert later == f"In progress: {expected}"


def test_a_short_task_says_nothing(capsys):
    with progress.showing_task("Importing", 1) as advance:
        advance(1)
    assert tuple(capsys.readouterr()) == ("", "")
