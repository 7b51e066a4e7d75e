"""Real clients, with librdkafka. They do not share Kafka's code, or its assumptions."""

import socket
import struct
import time

import confluent_kafka
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource

from judges.support.nodes import wait_until

# The size of the request, ApiVersions version 0, a correlation ID and no client ID.
API_VERSIONS_REQUEST = struct.pack(">ihhih", 10, 18, 0, 1, -1)


def within(seconds, is_ready):
    return wait_until(is_ready, seconds)


class Clients:
    """The clients of a Cluster. A user logs in with their name as the password."""

    def settings(self, user=None, **more):
        """The keys in `more` have underscores for dots."""
        base_port = 9200 if user else 9100
        servers = [f"localhost:{base_port + node}" for node in self.running_brokers()]
        settings = {
            "bootstrap.servers": ",".join(servers),
            "broker.address.family": "v4",
            "enable.metrics.push": False,
            "log_level": 0,
        }
        if user:
            settings |= {
                "security.protocol": "SASL_PLAINTEXT",
                "sasl.mechanism": "PLAIN",
                "sasl.username": user,
                "sasl.password": user,
            }
        return settings | {key.replace("_", "."): value for key, value in more.items()}

    def admin(self):
        return AdminClient(self.settings())

    def partitions(self):
        """Returns the metadata of each (topic, number)."""
        admin = self.admin()
        topics = admin.list_topics(timeout=10).topics
        return {(name, it.id): it for name in topics for it in topics[name].partitions.values()}

    def config(self, broker, key):
        admin = self.admin()
        [result] = admin.describe_configs([ConfigResource("broker", str(broker))]).values()
        return result.result(10)[key].value

    def write(self, topic, count=1, user=None, size=10, age_ms=0, **more):
        """Writes with acks=all. Returns `ok`, or the first error."""
        limits = {"retries": 0, "message_timeout_ms": 5000, "message_max_bytes": 10**7}
        producer = Producer(self.settings(user, **limits, **more))
        outcomes = []
        for _ in range(count):
            producer.produce(
                topic,
                b"x" * size,
                "key",
                timestamp=int(time.time() * 1000) - age_ms,
                on_delivery=lambda error, _: outcomes.append(error),
            )
        producer.flush(8)

        errors = [error.name() for error in outcomes if error]
        result = errors[0] if errors else "ok" if outcomes else "no answer"
        self.note(f"{user or 'a client'} writes {count} to {topic}: {result}")
        return result

    def can_write(self, topic, **options):
        return self.write(topic, **options) == "ok"

    def read(self, topic, user=None):
        """Returns the number of messages in partition 0, or the error."""
        options = {"enable_auto_commit": False, "enable_partition_eof": True}
        consumer = Consumer(self.settings(user, group_id="none", fetch_wait_max_ms=20, **options))
        consumer.assign([TopicPartition(topic, 0, confluent_kafka.OFFSET_BEGINNING)])
        count = 0
        result = "no answer"
        while (message := consumer.poll(4)) is not None:
            if error := message.error():
                result = count if error.code() == KafkaError._PARTITION_EOF else error.name()
                break
            count += 1
        consumer.close()
        self.note(f"{user or 'a client'} reads {topic}: {result}")
        return result

    def count_working_groups(self, topic, count=1, seconds=12):
        """Returns how many of these consumer groups get a message."""
        options = {"enable_auto_commit": False, "auto_offset_reset": "earliest"}
        consumers = [
            Consumer(self.settings(group_id=f"group-{number}", socket_timeout_ms=3000, **options))
            for number in range(count)
        ]
        for consumer in consumers:
            consumer.subscribe([topic])

        waiting = list(consumers)

        def have_all_read():
            for consumer in list(waiting):
                message = consumer.poll(0.01)
                if message is not None and not message.error():
                    waiting.remove(consumer)
            return not waiting

        within(seconds, have_all_read)
        for consumer in consumers:
            consumer.close()
        self.note(f"{count - len(waiting)} of {count} groups work")
        return count - len(waiting)

    def can_transact(self, topic):
        producer = Producer(self.settings(transactional_id="one"))
        try:
            producer.init_transactions(12)
            producer.begin_transaction()
            producer.produce(topic, "x")
            producer.commit_transaction(12)
            return True
        except KafkaException as error:
            self.note(f"transaction: {error}")
            return False

    def count_served_connections(self, source, count):
        """Opens connections to broker 4 all at once. Returns how many of them get an answer."""
        address = ("127.0.0.1", 9104)
        connections = [socket.create_connection(address, 3, (source, 0)) for _ in range(count)]
        served = 0
        for connection in connections:
            with connection:
                try:
                    connection.sendall(API_VERSIONS_REQUEST)
                    served += bool(connection.recv(4))
                except OSError:
                    pass
        self.note(f"{served} of {count} connections from {source} are served")
        return served
