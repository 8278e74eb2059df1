"""The files and the first start of three machines with Docker (`compose/machine/`)."""
