"""What `.ci/run` does with jobs that fail."""

import os
import shutil
import signal
import subprocess

import pytest

from tests.support.hosting.cluster_commands import ROOT
from tests.support.plugins.skips import needs_linux
from tests.support.toy_projects import write_files

pytestmark = needs_linux

TOY_JOBS = """
install_all() { :; }
job_broken() { say Breaking; echo "$work" >folder-of-job; false; touch went-on; }
job_sound() { say Selling; note 'Sold 3'; }
job_long() {
    remove_engine_and_images() { sleep 1; touch cleaned-up; }
    interruptible sh -c 'echo begun; exec sleep 60'
}
job_refused() { say Refusing; fail 'no stock'; }
"""


@pytest.fixture
def run_ci(tmp_path):
    shutil.copytree(ROOT / ".ci", tmp_path / ".ci", ignore=shutil.ignore_patterns("node_modules"))
    write_files(tmp_path, {".ci/zzz.sh": TOY_JOBS, "Makefile": "drills-due:\n\t@echo clock; echo repair\n"})

    def run(*jobs):
        return subprocess.run(["bash", ".ci/run", *jobs], cwd=tmp_path, capture_output=True, text=True, check=False)

    return run


def test_the_run_goes_on_after_a_failed_job_and_lists_all_failures(run_ci, tmp_path):
    done = run_ci("broken", "sound", "refused")
    assert done.returncode == 1
    assert done.stderr.endswith("these jobs failed: broken refused. To repeat them: bash .ci/run broken refused\n")
    summary = [line.rpartition(" s  ")[2] for line in done.stdout.partition("== Summary")[2].splitlines()[1:]]
    assert summary == ["Breaking FAILED", "Selling", "Refusing FAILED", "Sold 3", "Drills that are due: clock repair"]
    assert not (tmp_path / "went-on").exists(), "a job ends at its first failure"
    assert not (tmp_path / (tmp_path / "folder-of-job").read_text().strip()).exists()


def test_only_a_run_without_failures_says_that_all_is_well(run_ci):
    done = run_ci("sound")
    assert (done.returncode, done.stdout.splitlines()[-1]) == (0, "All is well")


@pytest.mark.slow
@pytest.mark.usefixtures("run_ci")
def test_an_interrupted_run_lets_its_job_clean_up_and_starts_no_other(tmp_path):
    command = ["bash", ".ci/run", "long", "sound"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True, start_new_session=True) as run:
        assert run.stdout.readline() == "begun\n"
        os.killpg(run.pid, signal.SIGINT)
        assert "Selling" not in run.stdout.read()
    assert (run.returncode, (tmp_path / "cleaned-up").exists()) == (130, True)
