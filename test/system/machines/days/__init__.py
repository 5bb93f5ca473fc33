"""Random days: commands and faults, drawn from a seed, and judged from outside the cluster."""
