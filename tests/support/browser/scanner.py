"""A scanner that acts as a keyboard."""

from store_manager import clocks


def type_then_scan(page, typed, code):
    """Type as a hand does, then as a scanner does. Each key has its own time, so a busy machine changes nothing."""
    at_s = clocks.system_time().timestamp()
    keys = [(key, 0.4) for key in typed] + [(key, 0.01 if place else 1) for place, key in enumerate([*code, "Enter"])]
    for key, pause_s in keys:
        at_s += pause_s
        event = {"type": "keyDown", "key": key, "text": "\r" if key == "Enter" else key, "timestamp": at_s}
        page.driver.execute_cdp_cmd("Input.dispatchKeyEvent", event)
