"""The parts of admin_changes.py: a cluster, random changes to it, and a file for each law."""
