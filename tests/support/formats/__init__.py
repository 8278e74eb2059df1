"""A frozen store of each released format, in `stores/`. The tests open them without old code or git's history.

`python -m tests.support.formats.freezing NAME` made each one: the code of the release lived through `story.py`.
A frozen store is evidence, so don't freeze it again. For a new release, add it to `releases.py` and freeze it once.
"""
