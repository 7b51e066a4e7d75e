"""The parts of the judge `printed_commands`."""
