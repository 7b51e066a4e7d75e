package kraftlens.oracle;

import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The client of the recovery drills. Its messages are a year old, so only their topic's config keeps them. */
final class Messages {
    private static final int PARTITIONS = 3;
    private static final short REPLICAS = 3;
    private static final int MESSAGES = 30;
    private static final int TIMEOUT_MS = 300_000;

    private Messages() {
    }

    /** Creates the topics that are missing, writes to all of them, and reads them from their beginning. */
    static void run(String server, List<String> topics, PrintStream out) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", server, "default.api.timeout.ms", TIMEOUT_MS,
            "max.block.ms", TIMEOUT_MS, "delivery.timeout.ms", TIMEOUT_MS, "auto.offset.reset", "earliest");
        try (Admin admin = Admin.create(settings)) {
            long deadline = System.currentTimeMillis() + TIMEOUT_MS;
            while (admin.describeCluster().nodes().get().size() < REPLICAS && System.currentTimeMillis() < deadline) {
                Thread.sleep(300);
            }
            Set<String> existing = admin.listTopics().names().get();
            admin.createTopics(topics.stream().filter(topic -> !existing.contains(topic))
                .map(topic -> new NewTopic(topic, PARTITIONS, REPLICAS).configs(Map.of("retention.ms", "-1")))
                .toList()).all().get();
        }
        write(settings, topics, out);
        // Retention runs every second.
        Thread.sleep(3000);
        read(settings, topics, out);
    }

    private static void write(Map<String, Object> settings, List<String> topics, PrintStream out) throws Exception {
        long time = System.currentTimeMillis() - Duration.ofDays(365).toMillis();
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            Map<String, Future<RecordMetadata>> sent = new LinkedHashMap<>();
            for (String topic : topics) {
                for (int number = 0; number < MESSAGES; number++) {
                    String value = UUID.randomUUID().toString();
                    sent.put(value, producer.send(new ProducerRecord<>(topic, number % PARTITIONS, time, "", value)));
                }
            }
            for (var entry : sent.entrySet()) {
                RecordMetadata ack = entry.getValue().get();
                out.printf("acknowledged %s-%d %d %s%n", ack.topic(), ack.partition(), ack.offset(), entry.getKey());
            }
        }
    }

    private static void read(Map<String, Object> settings, List<String> topics, PrintStream out) {
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> partitions = new ArrayList<>();
            for (int number = 0; number < PARTITIONS; number++) {
                for (String topic : topics) {
                    partitions.add(new TopicPartition(topic, number));
                }
            }
            consumer.assign(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                for (ConsumerRecord<String, String> found : consumer.poll(Duration.ofMillis(300))) {
                    out.printf("read %s-%d %d %s%n", found.topic(), found.partition(), found.offset(), found.value());
                }
            }
        }
    }
}
