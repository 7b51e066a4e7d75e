"""Judges independent seeds on all cores."""

from concurrent.futures import ProcessPoolExecutor


def map_seeds(judge, seeds):
    """The result of `judge` for each seed, in order. Seeds must not write to the same files."""
    with ProcessPoolExecutor() as pool:
        return list(pool.map(judge, seeds))
