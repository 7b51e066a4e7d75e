"""The clusters on which spelling.py checks its laws."""
