"""The parts of release_drill.py. See tests/drills/README.md."""
