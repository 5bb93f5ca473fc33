"""Checks that wait for a fix: the finding's id, and a pattern of the failure.

A check that is listed here fails its test if it passes, or if it fails in another way.
"""
EXPECTED: dict[str, tuple[str, str]] = {}

# A random day may fail as these checks do, if the steps of its round match the pattern.
IN_RANDOM_DAYS: dict[str, str] = {}
