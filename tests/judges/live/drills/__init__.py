"""The parts of release_drill.py. See tests/data/drills/README.md."""
