"""Finds damage in the files of a node, before the node starts, while it runs, and for a backup."""
