set -euo pipefail

/srv/bin/kafka-configs --bootstrap-server "${BOOTSTRAP}" --alter \
    --entity-type 'topics' --entity-name orders \
    --add-config 'min.insync.replicas=2, segment.ms=30000'  # approved; see the ticket
/srv/bin/kafka-acls \
    --bootstrap-server "${BOOTSTRAP}" \
    --remove \
    --allow-principal 'User:*' \
    --delegation-token token-1 --operation Describe \
    --force
/srv/bin/kafka-acls --bootstrap-server "${BOOTSTRAP}" --list \
    --principal User:bob
/srv/bin/kafka-acls \
    --bootstrap-server "${BOOTSTRAP}" \
    --add \
    --allow-principal 'User:*' --allow-host 10.0.0.7 --allow-host 192.0.2.1 \
    --topic 'pay.eu' \
    --producer \
    --transactional-id 'tx-1' \
    --consumer --group "billing"
/srv/bin/kafka-topics  --bootstrap-server "${BOOTSTRAP}"	--delete	--topic "audit.v1"	--if-exists  # approved; see the ticket
