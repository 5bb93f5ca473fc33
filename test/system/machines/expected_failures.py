"""Checks that wait for a fix: the finding's id, and a pattern of the failure.

A check that is listed here fails its test if it passes, or if it fails in another way.
"""
EXPECTED = {
    'day job-cut-off': ('V3', r'job ran twice at once'),
}

# A random day may fail as these checks do, if the steps of its round match the pattern.
CUT_OFF = r' (cut|cut-one-way|stall) '
IN_RANDOM_DAYS = {
    'day job-cut-off': CUT_OFF,
}
