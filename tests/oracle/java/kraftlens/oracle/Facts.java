package kraftlens.oracle;

import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A tool for Tools.java, called as `--bootstrap-server SERVERS COMMAND`. `describe` prints what a
 * running cluster says about itself as JSON, and `write TOPIC COUNT` produces messages.
 */
public final class Facts {
  private Facts() {}

  public static void main(String[] args) throws Exception {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", args[1],
            "request.timeout.ms", 8000,
            "default.api.timeout.ms", 8000,
            "batch.size", 4096,
            "enable.metrics.push", false);
    if (args[2].equals("write")) {
      write(settings, args[3], Integer.parseInt(args[4]));
      return;
    }
    try (Admin admin = Admin.create(settings)) {
      System.out.println(Json.MAPPER.writeValueAsString(describe(admin)));
    }
  }

  private static void write(Map<String, Object> settings, String topic, int count) {
    StringSerializer serializer = new StringSerializer();
    try (var producer = new KafkaProducer<>(settings, serializer, serializer)) {
      int partitions = producer.partitionsFor(topic).size();
      for (int i = 0; i < count; i++) {
        producer.send(new ProducerRecord<>(topic, i % partitions, "key", "x".repeat(1000)));
      }
    }
  }

  private static Map<String, Object> describe(Admin admin) throws Exception {
    List<Integer> brokers = ids(admin.describeCluster().nodes().get()).stream().sorted().toList();
    Set<String> topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();

    QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
    Map<String, String> voters = new TreeMap<>();
    for (var voter : quorum.voters()) {
      voters.put(String.valueOf(voter.replicaId()), voter.replicaDirectoryId().toString());
    }

    Map<String, Short> features = new TreeMap<>();
    var finalized = admin.describeFeatures().featureMetadata().get().finalizedFeatures();
    finalized.forEach((name, range) -> features.put(name, range.maxVersionLevel()));

    return new TreeMap<>(
        Map.of(
            "unfenced", brokers,
            "leader", quorum.leaderId(),
            "voters", voters,
            "features", features,
            "partitions", partitions(admin, topics),
            "configs", configs(admin, topics, brokers)));
  }

  private static Map<String, Object> partitions(Admin admin, Set<String> topics) throws Exception {
    Set<TopicPartition> moving = admin.listPartitionReassignments().reassignments().get().keySet();
    Map<String, Object> all = new TreeMap<>();
    for (TopicDescription topic : admin.describeTopics(topics).allTopicNames().get().values()) {
      for (TopicPartitionInfo partition : topic.partitions()) {
        TopicPartition name = new TopicPartition(topic.name(), partition.partition());
        all.put(
            name.toString(),
            Map.of(
                "leader", partition.leader() == null ? -1 : partition.leader().id(),
                "replicas", ids(partition.replicas()),
                "isr", ids(partition.isr()),
                "moving", moving.contains(name)));
      }
    }
    return all;
  }

  /** For `topic:NAME` and `broker:ID`, the value and the source of each key. */
  private static Map<String, Object> configs(Admin admin, Set<String> topics, List<Integer> brokers)
      throws Exception {
    List<ConfigResource> resources = new ArrayList<>();
    for (String topic : topics) resources.add(new ConfigResource(ConfigResource.Type.TOPIC, topic));
    for (int id : brokers) resources.add(new ConfigResource(ConfigResource.Type.BROKER, "" + id));

    Map<String, Object> all = new TreeMap<>();
    for (var described : admin.describeConfigs(resources).all().get().entrySet()) {
      Map<String, Object> values = new TreeMap<>();
      for (ConfigEntry entry : described.getValue().entries()) {
        if (!entry.isSensitive()) {
          values.put(entry.name(), Arrays.asList(entry.value(), entry.source().name()));
        }
      }
      ConfigResource resource = described.getKey();
      all.put(resource.type().name().toLowerCase() + ":" + resource.name(), values);
    }
    return all;
  }

  private static List<Integer> ids(Collection<Node> nodes) {
    return nodes == null ? List.of() : nodes.stream().map(Node::id).toList();
  }
}
