set -euo pipefail
/srv/bin/kafka-configs --entity-type 'brokers' --entity-name 4 --alter --command-config admin.properties --add-config 'listener.name.plaintext.ssl.key.password=s3cret #1' --bootstrap-server "${BOOTSTRAP}"  # approved; see the ticket
/srv/bin/kafka-topics  --replication-factor 2  --command-config admin.properties	--create	--partitions "2"  --topic "pay-eu"  --bootstrap-server "${BOOTSTRAP}"
/srv/bin/kafka-configs --bootstrap-server "${BOOTSTRAP}" --add-config="log.retention.ms=-1,log.retention.bytes=1073741824" --command-config admin.properties --broker 6 --alter
/srv/bin/kafka-acls --bootstrap-server "${BOOTSTRAP}" --command-config admin.properties --add --allow-principal User:alice --allow-host 10.0.0.7 --topic 'orders' --consumer --group \*
/srv/bin/kafka-acls	--bootstrap-server "${BOOTSTRAP}"  --command-config admin.properties  --remove  --group "*" --resource-pattern-type prefixed --force
/srv/bin/kafka-configs  --bootstrap-server "${BOOTSTRAP}" --add-config controller_mutation_rate=0.05,producer_byte_rate=10485760 --command-config admin.properties --entity-type clients --entity-name web --entity-type users --entity-name alice --alter  # approved; see the ticket
