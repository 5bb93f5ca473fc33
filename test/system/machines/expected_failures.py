"""Checks that wait for a fix: the finding's id, and a pattern of the failure.

A check that is listed here fails its test if it passes, or if it fails in another way.
"""
EXPECTED = {
    "a standby's closed ports are noticed": ('N5', r'status says Healthy'),
    'day task-ports-closed': ('N5', r'status: Healthy, though'),
    'a dead node is removed by its address': ('N8', r'name it in agent_id'),
    'day drained-while-cut-off': ('N8', r'is drained, and runs'),
    'a replacement keeps the control plane in three zones': ('N11', r'it is in'),
    'containers reach each other if addresses end alike': ('B2', r'wget'),
    'a published port works if the forward chain ends with drop': ('B10', r'timed out'),
    'day job-cut-off': ('V3', r'job ran twice at once'),
}

# A random day may fail as these checks do, if the steps of its round match the pattern.
CUT_OFF = r' (cut|cut-one-way|stall) '
IN_RANDOM_DAYS = {
    'day task-ports-closed': r' (cut|cut-one-way) h\d h\d',
    'day drained-while-cut-off': CUT_OFF,
    'day job-cut-off': CUT_OFF,
}
