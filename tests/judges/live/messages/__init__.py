"""The scenarios of record_messages.py. See tests/data/messages/README.md."""
