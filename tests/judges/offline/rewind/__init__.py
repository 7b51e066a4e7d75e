"""The parts of the judge `kept`."""
