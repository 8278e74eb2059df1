"""The quick copy of a dataclass does what `dataclasses.replace` does."""

from dataclasses import dataclass
from functools import cached_property

import pytest

from store_manager.utils.records import replace


@dataclass(frozen=True)
class Box:
    width: int
    height: int = 2

    def __post_init__(self):
        if self.width < 0:
            raise ValueError("a negative width")

    @cached_property
    def area(self):
        return self.width * self.height


def test_a_copy_has_the_changes_and_the_original_stays():
    box = Box(3, 4)
    assert (replace(box, width=5), box) == (Box(5, 4), Box(3, 4))


def test_a_copy_is_checked():
    with pytest.raises(ValueError, match="negative"):
        replace(Box(3), width=-1)
    with pytest.raises(TypeError, match="depth"):
        replace(Box(3), depth=1)


def test_a_copy_computes_its_cached_properties_again():
    box = Box(3)
    assert (box.area, replace(box, width=5).area) == (6, 10)
