"""The random disasters of chaos.py. See tests/chaos/README.md."""
