
kafka-configs --delete-config message.max.bytes --delete-config 'log.cleanup.policy' --alter --bootstrap-server localhost:9104 \
    --entity-default --entity-type brokers
kafka-configs --bootstrap-server localhost:9104 --alter --entity-name latency --entity-type client-metrics --add-config 'metrics=[org.apache.kafka.producer.,x.]'
kafka-configs --alter --add-config=retention.ms=1000 --bootstrap-server localhost:9104 --topic pay.eu
kafka-configs --topic pay.eu --delete-config retention.ms --alter --bootstrap-server localhost:9104  # approved; see the ticket
kafka-configs --bootstrap-server localhost:9104 --alter --topic clicks --add-config=segment.ms=30000,message.timestamp.type=CreateTime
