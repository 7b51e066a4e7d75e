"""The model, the files and the laws of start_advice.py."""
