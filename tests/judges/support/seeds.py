"""The seeds that a judge is given on its command line."""

import re


def parse_seeds(text):
    """Returns the numbers in a list such as `0-11,24`. Anything else raises ValueError."""
    seeds = []
    for part in text.split(","):
        first, _, last = part.partition("-")
        numbers = range(int(first), int(last or first) + 1)
        # A judge would pass without having checked anything.
        if not numbers:
            raise ValueError(f"the range {part} has no seeds")
        seeds += numbers
    return seeds


def parse_named_seeds(text):
    """Also takes numbers after a letter (`i20-69`) and names (`busy/lagging`), as strings."""
    match = re.fullmatch(r"([a-z]?)(\d[\d,-]*)", text)
    if not match:
        return [text]

    prefix, numbers = match.groups()
    if prefix:
        return [f"{prefix}{seed}" for seed in parse_seeds(numbers)]
    return parse_seeds(numbers)
