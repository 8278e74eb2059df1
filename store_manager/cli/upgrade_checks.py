"""`python -m store_manager.cli.upgrade_checks download|check`, which `store-manager upgrade` runs in another version.

Every release since 1.3.0 calls this name, so it must stay. `store_manager.hosting.upgrade.trial_run` does the work.
"""

from store_manager.hosting.upgrade import trial_run

if __name__ == "__main__":
    trial_run.main()
