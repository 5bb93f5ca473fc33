"""Checks that wait for a fix: the finding's id, and a pattern of the failure.

A check that is listed here fails its test if it passes, or if it fails in another way.
"""
EXPECTED = {
}
