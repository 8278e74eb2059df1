"""The locations where a chain keeps stock and sells. The shop's settings hold them."""

MAIN = "main"
"""The code of the first location. A request or a row that names no location means this one."""

ALL = "all"
"""What a report takes in place of a location to show the whole chain. No location has this code."""

MAX_LOCATIONS = 50
