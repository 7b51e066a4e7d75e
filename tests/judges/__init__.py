"""Checks the answers of kraftlens. Run a judge with `tests/judge NAME`."""
