"""Which tests `make check` runs for a change."""

import pytest

from tests.support import areas
from tests.support.effect_operations import AREAS
from tests.support.hosting.cluster_commands import ROOT
from tests.support.toy_projects import commit, run_pytest, run_python, write_files

needs_git = pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a clone, not an archive")

TABLE = """
[stock]
files = ["services/", "/docs/stock"]
tests = ["integration/stock/"]
[mail]
files = ["services/mail/", "/tests/support/mail_cases"]
tests = ["integration/mail/"]
[all_operations]
files = ["/tests/areas.toml", "/.gitignore"]
tests = ["integration/test_operations", "unit/"]
"""
FILES = {
    "tests/areas.toml": TABLE,
    ".gitignore": "__pycache__\n.pytest_cache\n",
    "docs/stock.md": "",
    "store_manager/services/rules.py": "LIMIT = 1",
    "store_manager/services/mail/smtp.py": "PORT = 25",
    "tests/unit/test_rules.py": "def test_quick(): pass",
    "tests/integration/stock/test_stock.py": "def test_stock(): pass",
    "tests/integration/mail/test_mail.py": "def test_mail(): pass",
    "tests/integration/test_operations.py": (
        "import pytest\n@pytest.mark.area('mail')\ndef test_operation_of_mail(): pass"
    ),
}


@needs_git
def test_every_file_belongs_to_an_area():
    assert areas.list_strays(areas.list_files(ROOT), areas.read_areas(ROOT)) == [], f"add them to {areas.TABLE}"


@needs_git
def test_every_path_of_the_table_names_files():
    paths = areas.list_files(ROOT)
    beginnings = {beginning for area in areas.read_areas(ROOT) for beginning in (*area.files, *area.tests)}
    assert {beginning for beginning in beginnings if not any(path.startswith(beginning) for path in paths)} == set()


def test_every_operation_has_an_area_of_the_table():
    assert set(AREAS.values()) <= {area.name for area in areas.read_areas(ROOT)}


@pytest.fixture
def project(tmp_path):
    write_files(tmp_path, FILES)
    commit(tmp_path)
    return tmp_path


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changed", "tests"),
    [
        ({}, set()),
        ({"store_manager/services/rules.py": "LIMIT = 2"}, {"stock"}),
        ({"store_manager/services/mail/new file é.py": ""}, {"mail", "operation_of_mail"}),
        ({"tests/integration/mail/test_mail.py": "def test_mail(): assert True"}, {"mail"}),
    ],
)
def test_a_change_runs_the_quick_tests_and_those_of_its_area(project, changed, tests):
    write_files(project, changed)
    assert set(run_pytest(project, "--since=HEAD").passed) == {"quick", *tests}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changed", "is_run"),
    [
        ("store_manager/services/mail/smtp.py", False),
        ("tests/integration/test_operations.py", True),
        ("tests/support/mail_cases.py", True),
    ],
)
def test_a_test_runs_outside_its_quarter_if_its_file_or_its_cases_have_changed(project, changed, is_run):
    write_files(project, {changed: FILES.get(changed, "") + "  # changed"})
    assert ("operation_of_mail" in run_pytest(project, "--quarter=2", "--changed-since=HEAD").passed) == is_run


def test_a_moved_file_concerns_both_areas_also_after_its_commit(project):
    (project / "store_manager/services/mail/smtp.py").rename(project / "store_manager/services/smtp.py")
    commit(project)
    assert areas.find_change(project, "HEAD").areas == set()
    assert areas.find_change(project, "HEAD~").areas == {"stock", "mail"}


@pytest.mark.slow
def test_a_file_without_an_area_and_an_unknown_commit_are_refused(project):
    assert "can't compare this folder with 'mian'" in run_python(project, "-m", "tests.support.areas", "mian").stderr
    write_files(project, {"store_manager/labels.py": "", "tests/integration/labels/test_labels.py": ""})
    write_files(project, {"store_manager/my_ratings.py": "", "notes.txt": ""})
    refusal = run_python(project, "-m", "tests.support.areas", "HEAD")
    assert refusal.returncode == 1
    assert refusal.stderr.endswith(": store_manager/labels.py tests/integration/labels/test_labels.py\n")
