"""The scenarios of record_messages.py. See tests/messages/README.md."""
