"""What the scripts share: running Kafka, running kraftlens, and the files of a cluster."""
