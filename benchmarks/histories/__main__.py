"""Checks a recorded history, whose file is the argument; exits with status 1 if a rule was broken."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from rich.console import Console

from benchmarks.histories.checks import check
from benchmarks.histories.histories import read_history


def main() -> None:
    """Print every breach, and their number."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.histories", description=__doc__)
    parser.add_argument("history", type=Path, help="a history.jsonl, such as `make chaos` writes")
    console = Console(highlight=False, soft_wrap=True)
    breaches = check(read_history(parser.parse_args().history))
    for breach in breaches:
        console.print(f"{breach.rule}: {breach.subject}: {breach.detail}", markup=False)
    console.print(f"{len(breaches)} breaches")
    sys.exit(bool(breaches))


if __name__ == "__main__":
    main()
