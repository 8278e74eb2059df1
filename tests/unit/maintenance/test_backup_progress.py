"""What `backup` and `restore` print while they work."""

from store_manager.utils import progress


def test_a_line_of_progress_in_a_log_does_not_read_as_a_result(monkeypatch, capsys):
    monkeypatch.setattr(progress, "LINE_EVERY_S", -1)
    with progress.showing_rows() as report:
        report("rows", 78)
        report("migrations", 0)
    assert capsys.readouterr().err.strip().splitlines() == ["In progress: rows, 78 so far", "In progress: migrations"]
