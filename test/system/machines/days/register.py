"""The values that a setting may have after commands, some of which overlapped or failed."""
import math


class Register:
    def __init__(self, value):
        self.settle(value)

    def settle(self, value):
        self.writes = [(value, -math.inf, -math.inf)]

    def write(self, value, begin, end, succeeded):
        """A command that failed may take effect at any later time, or never."""
        self.writes.append((value, begin, end if succeeded else math.inf))

    def allowed(self):
        last_begin = max(begin for _, begin, end in self.writes if end < math.inf)
        return {value for value, _, end in self.writes if end >= last_begin}

    def is_uncertain(self):
        return any(end == math.inf for _, _, end in self.writes)
