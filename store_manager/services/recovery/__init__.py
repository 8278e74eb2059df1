"""Recovery: finishes what a crash left unfinished."""
