"""Adds to the built package what a checkout has beside it: the migrations, the commit, and the pages' libraries."""

import shutil
import sys
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

ROOT = Path(__file__).resolve().parent
sys.path.insert(0, str(ROOT))

from store_manager import vendor  # noqa: E402 - needs the path above
from store_manager.utils.build_id import COMMIT_FILE, read_commit  # noqa: E402


def fetch_libraries() -> None:
    """Put the pages' libraries into the source tree, or end the build with the reason."""
    try:
        vendor.fetch()
    except vendor.VendorError as error:
        sys.exit(f"error: {error}")


class SourceWithLibraries(sdist):
    """Makes a source distribution that builds without the npm registry."""

    def run(self) -> None:
        """Fetch the libraries before the files are listed."""
        fetch_libraries()
        super().run()


class BuildWithMigrations(build_py):
    """Builds the package so that it runs without a checkout."""

    def run(self) -> None:
        """Copy the package, then the migrations and the commit into it; an editable installation has them already."""
        fetch_libraries()
        super().run()
        if self.editable_mode:
            return
        package = Path(self.build_lib, "store_manager")
        shutil.rmtree(package / "migrations", ignore_errors=True)  # an earlier build may have left other ones
        shutil.copytree(ROOT / "migrations", package / "migrations", ignore=shutil.ignore_patterns("__pycache__"))
        shutil.copytree(vendor.FOLDER, package / "web/static/vendor", dirs_exist_ok=True)  # the file list may be older
        (package / COMMIT_FILE).write_text(read_commit(ROOT), encoding="utf-8")

    def get_source_files(self) -> list[str]:
        """Return the files that a source distribution needs, too."""
        return [*super().get_source_files(), *(f"migrations/{path.name}" for path in ROOT.glob("migrations/*.*"))]


setup(cmdclass={"build_py": BuildWithMigrations, "sdist": SourceWithLibraries})
