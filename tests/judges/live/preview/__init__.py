"""The parts of the judge `previews`."""
