"""Keeps `python -m history_checker` of version 1.0.0 working. The checker is `benchmarks.histories`."""

from benchmarks.histories.__main__ import main

main()
