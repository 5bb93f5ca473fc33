"""The cluster that the manual recommends, on machines that can fail. See README.md."""
