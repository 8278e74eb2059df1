"""Uses a page by touch alone. A tap reaches only what a finger could reach: what is on the screen and not covered."""

import math
import time

from selenium.webdriver.common.actions.action_builder import ActionBuilder
from selenium.webdriver.common.actions.interaction import POINTER_TOUCH
from selenium.webdriver.common.actions.pointer_input import PointerInput

from store_manager import clocks
from tests.support.browser.page_driver import PRESSABLE

DOUBLE_TAP_S, DOUBLE_TAP_PX = 0.55, 40
"""A little more than the till takes for a double tap."""

REACH = """
const [element, mayScroll] = arguments;
function reach() {
  const box = element.getBoundingClientRect();
  const [x, y] = [Math.round(box.x + box.width / 2), Math.round(box.y + box.height / 2)];
  return element.contains(document.elementFromPoint(x, y)) ? [x, y] : null;
}
return reach() ?? (mayScroll ? (element.scrollIntoView({block: "center"}), reach()) : null);
"""
RAISES_KEYBOARD = "return document.activeElement.matches('textarea, input:not([inputmode=none], [type=radio])')"


class Finger:
    def __init__(self, page):
        self.page, self.taps = page, 0
        self._last_point, self._last_s = (0, 0), 0.0

    def reach(self, name, selector=PRESSABLE, *, scroll=False):
        """Return the middle of a control, once nothing covers it."""

        def find():
            control = self.page.find(selector, name)
            return control and self.page.driver.execute_script(REACH, control, scroll)

        return self.page.wait(find, f"{name!r} within reach")

    def tap(self, name, selector=PRESSABLE, *, scroll=False):
        point = self.reach(name, selector, scroll=scroll)
        if math.dist(point, self._last_point) < DOUBLE_TAP_PX:
            time.sleep(max(0.0, self._last_s + DOUBLE_TAP_S - time.monotonic()))
            point = self.reach(name, selector, scroll=scroll)
        with self.page.following(point):
            self._touch(point)
        self._last_point, self._last_s = point, time.monotonic()

    def key_in(self, number):
        """Tap a number on the keypad, as fast as can be. The device's own keyboard must stay down."""
        first, *others = (self.reach({".": "Decimal point", ",": "Virgule"}.get(key, key), ".key") for key in number)
        if math.dist(first, self._last_point) < DOUBLE_TAP_PX:
            time.sleep(DOUBLE_TAP_S)
        self._touch(first, *others)
        self._last_s = 0.0
        assert not self.page.driver.execute_script(RAISES_KEYBOARD)

    def _touch(self, *points):
        actions = ActionBuilder(self.page.driver, mouse=PointerInput(POINTER_TOUCH, "finger"), duration=0)
        for point in points:
            actions.pointer_action.move_to_location(*point).pointer_down().pointer_up()
        actions.perform()
        self.taps += len(points)

    def double_tap(self, name, outcome):
        """Tap twice at once, and again when the page shows `outcome`, as a slow device would deliver the second tap.

        Only Chromium can do this: the taps name their times, so that a busy machine does not pull them apart.
        """
        x, y = self.reach(name, scroll=True)
        if math.dist((x, y), self._last_point) < DOUBLE_TAP_PX:
            time.sleep(DOUBLE_TAP_S)
        first_s = clocks.system_time().timestamp()

        def touch(after_s):
            for kind, points in (("touchStart", [{"x": x, "y": y}]), ("touchEnd", [])):
                event = {"type": kind, "touchPoints": points, "timestamp": first_s + after_s}
                self.page.driver.execute_cdp_cmd("Input.dispatchTouchEvent", event)

        touch(0)
        touch(0.05)
        self.page.see(outcome)
        touch(0.1)
        self._last_point, self._last_s = (x, y), time.monotonic()
