"""The judges that need no Kafka: laws on saved and generated clusters."""
