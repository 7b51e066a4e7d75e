"""The inputs and the facts for the judge `selections`."""
