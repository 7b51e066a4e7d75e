#!/bin/bash
# The changes between before.checkpoint and after.checkpoint.
set -e

kafka-topics.sh --bootstrap-server "$BOOTSTRAP" --create --topic invoices.v2 \
  --partitions 6 --replication-factor 3 --config cleanup.policy=compact
kafka-acls.sh --bootstrap-server "$BOOTSTRAP" --add --allow-principal User:billing \
  --operation Write --topic invoices.v2
kafka-topics.sh --bootstrap-server "$BOOTSTRAP" --delete --topic invoices

kafka-configs.sh --bootstrap-server "$BOOTSTRAP" --alter --topic clickstream \
  --add-config retention.ms=259200000
kafka-configs.sh --bootstrap-server "$BOOTSTRAP" --alter --user analytics \
  --add-config consumer_byte_rate=52428800
