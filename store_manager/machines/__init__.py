"""A shop on three machines: the files that each one needs, and the jobs of `compose/machine/compose.yml`."""
