"""Runs the drills that are due, or lists them: `make drill` and `make drills-due`.

`AGAIN=1` repeats those that have passed, and so does any `ARGS`.
"""

import argparse
import shlex
import subprocess
import sys

from tests.support.drills import record, subjects


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("drills", nargs="*")
    parser.add_argument("--list", action="store_true", help="only list the drills that are due")
    parser.add_argument("--again", action="store_true", help="also run those that have passed")
    parser.add_argument("--options", type=shlex.split, default=[], help="for pytest")
    return parser.parse_args()


def run(drill, options):
    """Tell whether a drill passes. A process has one connection to the database, so each drill gets its own process."""
    command = [sys.executable, "-m", "pytest", "--fail-on-skip", *options, subjects.path_of(drill)]
    return subprocess.call(command) == 0


def main():
    given = parse_arguments()
    lines = record.read()
    if unknown := sorted(set(given.drills) - set(lines)):
        sys.exit(f"error: there is no drill {', '.join(unknown)}; the drills are: {' '.join(lines)}")
    chosen = given.drills or list(lines)
    due = [drill for drill in chosen if lines[drill].is_due()]
    if given.list:
        sys.stdout.writelines(f"{drill}\n" for drill in due)
        return
    failed = []
    for drill in chosen:
        # Options can choose other work than that of the recorded pass.
        if drill not in due and not given.again and not given.options:
            print(f"{drill} has passed on its present subjects (AGAIN=1 repeats it)", flush=True)  # noqa: T201
        elif not run(drill, given.options):
            failed.append(drill)
    if failed:
        sys.exit(f"error: these drills failed: {' '.join(failed)}")


if __name__ == "__main__":
    main()
