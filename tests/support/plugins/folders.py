"""The folders of `tests`, by what their tests need."""

SHARE_NODES = frozenset({"cluster", "lab", "container", "machines", "drills"})
"""The files of each share nodes of their own, so one worker runs the whole folder."""

WITHOUT_DATABASE = frozenset({"unit", "tools"})


def folder_of(item):
    """Return the folder of a test directly under `tests`."""
    return item.nodeid.removeprefix("tests/").partition("/")[0]
