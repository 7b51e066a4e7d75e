"""The parts of the judge `hindsight`."""
