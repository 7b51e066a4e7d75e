package kraftlens.oracle;

import static kraftlens.oracle.Drill.*;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.utils.Utils;

/**
 * The steps of a drill that disasters/lives.py uses to bring a cluster into a state. They keep
 * track of what Kafka has acknowledged, and `expect` and `moment` save that in expected.json.
 */
final class Life {
  private Life() {}

  private static final String PAUSED = "paused";

  static void step(String name, List<String> args) throws Exception {
    switch (name) {
      case "storage" -> runStorageTool(args);
      case "sleep" -> Thread.sleep(Long.parseLong(args.get(0)) * 1000);
      case "pause" -> pause(SERVERS.get(args.get(0)));
      case "pause-followers" -> pauseFollowers(Integer.parseInt(args.get(0)));
      case "resume" -> resume(names(args));
      case "await-fenced" -> awaitFenced(SERVERS.get(args.get(0)));
      case "await-leader" -> awaitLeader(args.get(0), Integer.parseInt(args.get(1)));
      case "burst" -> burst(args);
      case "upsert" -> upsert(args);
      case "transact" -> transact(args.get(0), acknowledged());
      case "begin-transaction" -> beginTransaction(args);
      case "expect" -> saveExpected();
      case "moment" -> saveMoment(args.get(0));
      default -> {
        try (Admin admin = admin()) {
          adminStep(admin, name, args);
        }
      }
    }
  }

  private static void adminStep(Admin admin, String name, List<String> args) throws Exception {
    switch (name) {
      case "create-topic" ->
          createTopic(admin, args.get(0), args.get(1), args.subList(2, args.size()));
      case "delete-topic" -> deleteTopic(admin, args.get(0));
      case "delete-records" -> deleteRecords(admin, args.get(0), Long.parseLong(args.get(1)));
      case "create-user" -> createUser(admin, args.get(0), args.get(1));
      case "configure" -> configure(admin, args.get(0), args.get(1), args.get(2));
      case "commit" -> commitOffsets(admin, args.get(0));
      case "reassign" -> reassign(admin, args.get(0), args.get(1));
      case "change-disk" -> changeDisk(admin, SERVERS.get(args.get(0)), args.get(1));
      case "add-voter" -> addVoter(admin, SERVERS.get(args.get(0)));
      case "remove-voter" -> removeVoter(admin, SERVERS.get(args.get(0)));
      default -> throw new IllegalArgumentException("no such step");
    }
  }

  // ---- Nodes

  private static void runStorageTool(List<String> args) throws IOException {
    if (StorageTool.execute(args.toArray(String[]::new), log) != 0)
      throw new IOException("exit status is not 0");
  }

  /** Suspends all threads of a node, as a long GC pause would. */
  private static void pause(Server server) throws Exception {
    // A thread that is suspended while it logs would block all nodes.
    synchronized (log) {
      server.fault = PAUSED;
      Debugger.suspend(server);
    }
  }

  private static void pauseFollowers(int count) throws Exception {
    var followers = alive().stream().filter(s -> s.is("controller") && !s.leads()).toList();
    for (Server server : followers.subList(0, count)) pause(server);
  }

  private static void resume(List<String> names) throws Exception {
    for (String name : names) {
      Server server = SERVERS.get(name);
      if (PAUSED.equals(server.fault)) {
        server.fault = null;
        Debugger.resume(server);
      }
    }
  }

  private static void awaitFenced(Server server) throws Exception {
    until(
        () -> {
          var broker = image().cluster().broker(server.id);
          return broker != null && broker.fenced();
        });
  }

  private static void awaitLeader(String name, int leader) throws Exception {
    until(() -> partitions(p -> p.leader == leader).contains(name));
  }

  private static void until(BooleanSupplier condition) throws Exception {
    long end = millis() + 2L * PATIENCE;
    while (!condition.getAsBoolean()) {
      if (millis() > end) throw new TimeoutException("the state was not reached");
      Thread.sleep(200);
    }
  }

  private static Uuid directoryId(Server server) throws IOException {
    Properties identity = Utils.loadProps(server.getName() + "/data/meta.properties");
    return Uuid.fromString(identity.getProperty("directory.id"));
  }

  private static void addVoter(Admin admin, Server server) throws Exception {
    String host = server.getName() + ".example";
    var endpoint = new RaftVoterEndpoint("CONTROLLER", host, 9300 + server.id);
    admin.addRaftVoter(server.id, directoryId(server), Set.of(endpoint)).all().get();
  }

  private static void removeVoter(Admin admin, Server server) throws Exception {
    admin.removeRaftVoter(server.id, directoryId(server)).all().get();
  }

  // ---- Metadata

  private static List<Integer> brokerIds(String replicas) {
    return Arrays.stream(replicas.split(":")).map(Integer::valueOf).toList();
  }

  /** The assignment is as for kafka-topics, such as 4:5,5:6. Each config is KEY=VALUE. */
  private static void createTopic(Admin admin, String name, String assignment, List<String> configs)
      throws Exception {
    Map<Integer, List<Integer>> partitions = new HashMap<>();
    for (String replicas : assignment.split(","))
      partitions.put(partitions.size(), brokerIds(replicas));

    Map<String, String> values = new HashMap<>();
    for (String config : configs) {
      String[] pair = config.split("=");
      values.put(pair[0], pair[1]);
    }
    admin.createTopics(List.of(new NewTopic(name, partitions).configs(values))).all().get();
  }

  private static void deleteTopic(Admin admin, String topic) throws Exception {
    admin.deleteTopics(List.of(topic)).all().get();
    forgetTopic(acknowledged(), topic);
    for (JsonNode offsets : expected.path("groups")) forgetTopic(offsets, topic);
  }

  private static void forgetTopic(JsonNode byPartition, String topic) {
    byPartition.properties().removeIf(entry -> partition(entry.getKey()).topic().equals(topic));
  }

  /** A SCRAM user who may read and write one topic. */
  private static void createUser(Admin admin, String user, String topic) throws Exception {
    var mechanism = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
    var credential = new UserScramCredentialUpsertion(user, mechanism, user + "-secret");
    admin.alterUserScramCredentials(List.of(credential)).all().get();

    var resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
    for (AclOperation operation : List.of(AclOperation.READ, AclOperation.WRITE)) {
      var entry = new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW);
      admin.createAcls(List.of(new AclBinding(resource, entry))).all().get();
    }
  }

  /** Sets KEY=VALUE or deletes KEY, on a topic, a broker, or the broker named `default`. */
  private static void configure(Admin admin, String type, String name, String config)
      throws Exception {
    var resourceType = ConfigResource.Type.valueOf(type.toUpperCase(Locale.ROOT));
    var resource = new ConfigResource(resourceType, name.equals("default") ? "" : name);

    String[] pair = config.split("=");
    var change =
        pair.length == 2
            ? new AlterConfigOp(new ConfigEntry(pair[0], pair[1]), AlterConfigOp.OpType.SET)
            : new AlterConfigOp(new ConfigEntry(pair[0], ""), AlterConfigOp.OpType.DELETE);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }

  private static void reassign(Admin admin, String name, String replicas) throws Exception {
    var target = new NewPartitionReassignment(brokerIds(replicas));
    admin.alterPartitionReassignments(Map.of(partition(name), Optional.of(target))).all().get();
  }

  /** Begins to move a replica to its broker's other log directory. */
  private static void changeDisk(Admin admin, Server server, String name) throws Exception {
    boolean isOnFirstDisk = Files.exists(Path.of(server.getName(), "data", name));
    String target = HERE + server.getName() + (isOnFirstDisk ? "/data2" : "/data");

    TopicPartition partition = partition(name);
    var replica = new TopicPartitionReplica(partition.topic(), partition.partition(), server.id);
    admin.alterReplicaLogDirs(Map.of(replica, target)).all().get();
  }

  // ---- Messages

  private static ObjectNode acknowledged() {
    return expected.withObject("/messages");
  }

  /** Writes with acks=1, so these messages may be lost. */
  private static void burst(List<String> partitions) {
    var producer = producer("acks", "1", "enable.idempotence", false, "compression.type", "gzip");
    for (String name : partitions) for (int i = 0; i < 15; i++) producer.send(message(name));
    producer.close(Duration.ofSeconds(4));
  }

  /** Writes new values for the same ten keys. Compaction may then remove the old ones. */
  private static void upsert(List<String> partitions) {
    var producer = producer();
    for (String name : partitions) {
      ObjectNode latest = acknowledged().putObject(name);
      TopicPartition partition = partition(name);
      for (int i = 0; i < 10; i++) {
        String value = message(name).value();
        producer.send(
            new ProducerRecord<>(partition.topic(), partition.partition(), "key" + i, value),
            (ack, error) -> {
              if (error == null) latest.put(value, ack.offset());
            });
      }
    }
    producer.close(Duration.ofMillis(PATIENCE));
  }

  /** Leaves the transaction open until it times out. */
  private static void beginTransaction(List<String> partitions) throws Exception {
    var producer =
        producer("transactional.id", "left-open", "linger.ms", 0, "transaction.timeout.ms", 25000);
    producer.initTransactions();
    producer.beginTransaction();
    for (String name : partitions) producer.send(message(name)).get();
  }

  private static void deleteRecords(Admin admin, String name, long before) throws Exception {
    admin.deleteRecords(Map.of(partition(name), RecordsToDelete.beforeOffset(before))).all().get();
    acknowledged().path(name).properties().removeIf(entry -> entry.getValue().asLong() < before);
  }

  private static void commitOffsets(Admin admin, String group) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (var entry : acknowledged().properties()) {
      int offset = entry.getValue().size();
      offsets.put(partition(entry.getKey()), new OffsetAndMetadata(offset));
      expected.withObject("/groups/" + group).put(entry.getKey(), offset);
    }
    admin.alterConsumerGroupOffsets(group, offsets).all().get();
  }

  // ---- Moments

  private static void saveExpected() throws Exception {
    until(() -> !leaders().isEmpty());
    expected.set("objects", JSON.valueToTree(objects(image())));
    expected.put("leader", leaders().get(0).id);

    ObjectNode state = expected.putObject("state");
    for (var entry : partitions(image()).entrySet()) {
      var partition = entry.getValue();
      state
          .putObject(entry.getKey())
          .put("leader", partition.leader)
          .putPOJO("replicas", partition.replicas)
          .putPOJO("isr", partition.isr)
          .putPOJO("elr", partition.elr)
          .putPOJO("adding", partition.addingReplicas);
    }
    JSON.writeValue(EXPECTED, expected);
  }

  /** Copies the cluster while the JVM is stopped, which gives what `kill -9` would leave. */
  private static void saveMoment(String name) throws Exception {
    saveExpected();
    Drill.step("sh kill -STOP $PPID; cp -a --sparse=always . ../" + name + "; kill -CONT $PPID");
  }
}
