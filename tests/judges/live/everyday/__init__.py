"""A healthy cluster that goes through everyday operations, and the checks of what kraftlens says."""
