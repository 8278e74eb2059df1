"""The places where a chain keeps stock and sells. The shop's settings hold them."""

MAIN = "main"
"""The code of the first location. A request or a row that names no location means this one."""
