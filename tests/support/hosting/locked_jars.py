"""The jars and the Java that a version of the store needs.

A test's machine has no network, so they are downloaded beforehand.
"""

from dataclasses import replace

from store_manager.hosting.node import jars, java_package, releases
from tests.support.hosting.cluster_commands import ROOT


def fetch_jars_of(source):
    """Download the jars in the lock file of this checkout and today's Java, and return their paths."""
    [lock_file] = (source / "store_manager").rglob("jars.lock")
    locked = jars.read_lock_file(replace(releases.DEFAULT, lock_file=lock_file))
    directory = ROOT / ".lab" / "jars"
    package = java_package.find_pinned()
    return [*jars.fetch(directory, locked), *([java_package.fetch(directory, package)] if package else [])]
