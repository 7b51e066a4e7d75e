"""The judges and recorders that run real Kafka."""
