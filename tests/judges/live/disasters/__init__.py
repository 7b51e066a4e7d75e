"""The random disasters of chaos.py. See tests/data/chaos/README.md."""
