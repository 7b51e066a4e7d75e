set -euo pipefail
BOOTSTRAP=localhost:9104
kafka-acls --bootstrap-server "${BOOTSTRAP}" \
    --remove --allow-principal "User:alice" \
    --allow-host 10.0.0.7 --topic ledger \
    --consumer --group 'bill' \
    --force
kafka-configs --bootstrap-server "${BOOTSTRAP}" \
    --alter \
    --entity-type 'topics' --entity-name orders \
    --add-config message.timestamp.type=LogAppendTime,segment.bytes=1048576  # approved; see the ticket
kafka-acls  --deny-host='10.0.0.7'	--transactional-id='*'  --operation Describe --deny-host 192.0.2.1  --operation Write	--force  --bootstrap-server "${BOOTSTRAP}"	--add	--deny-principal User:alice
kafka-acls --bootstrap-server "${BOOTSTRAP}" --remove --deny-principal 'User:alice' --deny-host=10.0.0.7 --deny-host 192.0.2.1 --transactional-id '*' --operation 'Describe' --operation Write --force
kafka-acls \
    --remove --resource-pattern-type match --force --bootstrap-server "${BOOTSTRAP}" \
    --topic 'ledger'
