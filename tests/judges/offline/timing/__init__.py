"""The inputs, the commands and the measuring of the `speed` judge."""
