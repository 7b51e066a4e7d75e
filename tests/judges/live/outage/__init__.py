"""The parts of outages.py."""
