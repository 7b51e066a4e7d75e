#!/bin/bash
kafka-configs.sh --bootstrap-server localhost:9104 --alter --entity-type 'topics' --entity-name invoices --add-config='segment.ms=86400000, retention.bytes=-1'
kafka-topics.sh --bootstrap-server localhost:9104 --alter --topic pay.eu --partitions 5
kafka-configs.sh --bootstrap-server localhost:9104 --alter \
    --topic "payxeu" \
    --delete-config "flush.ms"
