"""The commands by which an owner looks after the shop's machine: `status`, `log`, `restart` and `uninstall`."""
