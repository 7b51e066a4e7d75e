"""The parts of risky_changes.py: a cluster, and the kinds of change to it."""
