"""The server.properties files that properties.py generates."""
