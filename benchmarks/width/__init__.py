"""`make bench-width`: times every operation, command and page, in a small shop and in a large one.

- `story` lets the real services write a shop into `memory_tables`, through `memory_sessions`;
- `snapshots` keeps each shop as the files of a node, and starts copies of it;
- `operations`, `heavy_cases`, `commands` and `pages` have the cases, and `measurements` prints their figures.
"""
