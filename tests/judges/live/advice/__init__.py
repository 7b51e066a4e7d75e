"""The parts of follow_advice.py: a cluster, its clients, and the stories by subject."""
