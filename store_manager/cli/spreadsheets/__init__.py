"""`store-manager import` and `export`: options, questions and output. `services.spreadsheets` does the work."""

from store_manager.cli.spreadsheets.export_command import export
from store_manager.cli.spreadsheets.import_command import import_

__all__ = ["export", "import_"]
