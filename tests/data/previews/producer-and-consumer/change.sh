set -euo pipefail
BOOTSTRAP=localhost:9104
kafka-configs.sh --bootstrap-server "${BOOTSTRAP}" --command-config admin.properties --alter --topic payxeu --delete-config "cleanup.policy"
kafka-acls.sh --bootstrap-server "${BOOTSTRAP}" --command-config admin.properties --add --allow-principal 'User:CN=etl,O=Shop Inc' --topic pay.eu --producer --idempotent --consumer --group "bill"
kafka-topics.sh  --alter --partitions 2  --bootstrap-server "${BOOTSTRAP}" --command-config admin.properties	--topic 'pay.eu'
# Don't run this on Fridays; ask ops & wait
kafka-configs.sh --bootstrap-server "${BOOTSTRAP}" --command-config admin.properties --alter --group billing --add-config "consumer.session.timeout.ms=55000"
kafka-topics.sh --bootstrap-server "${BOOTSTRAP}" --command-config admin.properties --alter --topic audit-v1 --partitions '4'
kafka-acls.sh --bootstrap-server "${BOOTSTRAP}" --command-config admin.properties \
    --remove \
    --allow-principal 'User:CN=etl,O=Shop Inc' --allow-principal 'User:*' --topic pay.eu \
    --producer --idempotent --consumer \
    --group "billing"
