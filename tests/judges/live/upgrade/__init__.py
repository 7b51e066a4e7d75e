"""The parts of upgrades.py."""
