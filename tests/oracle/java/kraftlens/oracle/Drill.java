package kraftlens.oracle;

import com.fasterxml.jackson.databind.*;
import com.fasterxml.jackson.databind.node.*;
import java.io.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.regex.Pattern;
import kafka.server.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.*;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.server.ServerSocketFactory;
import org.apache.kafka.server.fault.FaultHandlerException;
import org.slf4j.impl.StaticLoggerBinder;

/**
 * Runs the cluster in the current directory, in place. Each argument is a step: `start [NODE...]`,
 * `stop [NODE...]`, `wait` for a healthy cluster, `produce [TOPIC...]`, `sh COMMAND`, `try STEP`,
 * or `judge`, which prints a JSON report. {@link Life} has more steps. Only the cluster's `hosts`
 * resolve.
 */
public final class Drill {
  private Drill() {}

  static final ObjectMapper JSON = new ObjectMapper();
  static final long BEGIN = System.nanoTime();

  /** How long to wait for a cluster in which nothing changes any more, in milliseconds. */
  static final int PATIENCE = Integer.getInteger("patience", 30) * 1000;

  static final String HERE = Path.of("").toAbsolutePath() + "/";
  static final File EXPECTED = new File("expected.json");
  static final Pattern NOISE =
      Pattern.compile(
          "Could not find offset index|DUPLICATE_BROKER|DuplicateBroker|before it could be"
              + " sent|could not be established|controller activation|UNKNOWN_TOPIC_|slow"
              + " controller event|is deprecated|should be defined in the|only supported for"
              + " testing|Error in response for fetch request|CONTROLLER_REGISTRATION|heartbeat");
  static final Map<String, Server> SERVERS = new ConcurrentSkipListMap<>();
  static final PrintStream STDOUT = System.out, STDERR = System.err;
  static PrintStream log;
  static ObjectNode expected;
  static Map<String, Replica> replicasAtStart;

  /** One Kafka process. Its threads form a group, which shows whose log line or exit it is. */
  static class Server extends ThreadGroup {
    final Properties file;
    final int id;
    final Map<String, String> said = Collections.synchronizedMap(new LinkedHashMap<>());
    volatile SharedServer shared;
    volatile ControllerServer controller;
    volatile BrokerServer broker;
    volatile boolean up;
    volatile String fault, waitsFor;
    volatile int metadataErrors;

    Server(String name) {
      super(name);
      file = properties(name);
      id = Integer.parseInt(file.getProperty("node.id"));
    }

    boolean is(String role) {
      return file.getProperty("process.roles").contains(role);
    }

    /** What KafkaRaftServer does, except that a fatal fault ends this node and not the JVM. */
    void start() {
      try {
        KafkaConfig config = KafkaConfig.fromProps(file, false);
        var disks =
            KafkaRaftServer.initializeLogDirs(
                config, org.slf4j.LoggerFactory.getLogger("drill"), "");
        shared =
            new SharedServer(
                config,
                disks._1,
                Time.SYSTEM,
                new Metrics(),
                CompletableFuture.completedFuture(
                    QuorumConfig.parseVoterConnections(config.quorumConfig().voters())),
                QuorumConfig.parseBootstrapServers(config.quorumConfig().bootstrapServers()),
                (name, fatal, action) ->
                    (text, cause) -> {
                      if (fatal) halt(text + reason(cause));
                      metadataErrors++;
                      heard("error", name, text, cause);
                      action.run();
                      return new FaultHandlerException(text, cause);
                    },
                ServerSocketFactory.INSTANCE);
        if (is("broker")) broker = new BrokerServer(shared);
        if (is("controller")) {
          controller = new ControllerServer(shared, KafkaRaftServer.configSchema(), disks._2);
          controller.startup();
        }
        if (broker != null) broker.startup();
        up = true;
      } catch (Throwable e) {
        halt("startup failed" + reason(e));
      }
    }

    /** Takes the node off the network and never returns. */
    void halt(String why) {
      if (fault == null) fault = brief(why);
      log.println(millis() + " " + getName() + " HALT " + why);
      List<Runnable> parts =
          List.of(
              () -> controller.socketServer().stopProcessingRequests(),
              () -> broker.socketServer().stopProcessingRequests(),
              () -> broker.lifecycleManager().beginShutdown(),
              () -> broker.replicaManager().replicaFetcherManager().shutdown(),
              () -> shared.raftManager().client().shutdown(0));
      for (Runnable part : parts)
        new Thread(
                () -> {
                  try {
                    part.run();
                  } catch (RuntimeException notStarted) {
                  }
                })
            .start();
      while (true) java.util.concurrent.locks.LockSupport.park();
    }

    boolean leads() {
      return fault == null
          && controller != null
          && controller.controller() instanceof QuorumController c
          && c.curClaimEpoch() >= 0;
    }

    MetadataImage image() {
      var cache =
          controller != null
              ? controller.metadataCache()
              : broker != null ? broker.metadataCache() : null;
      return cache == null ? MetadataImage.EMPTY : cache.currentImage();
    }
  }

  /** A partition directory: the checksum of each batch by offset, and the producer id of each. */
  record Replica(TreeMap<Long, Long> checksums, Map<Long, Long> producers) {}

  public static void main(String[] steps) throws Exception {
    log = new PrintStream(new FileOutputStream(System.getProperty("log", "/dev/null"), true), true);
    StaticLoggerBinder.sink = Drill::heard;
    Exit.Procedure exit =
        (status, text) -> {
          if (Thread.currentThread().getThreadGroup() instanceof Server s)
            s.halt("exit " + status + (text == null ? "" : ": " + text));
          throw new Error("exit status " + status);
        };
    Exit.setExitProcedure(exit);
    Exit.setHaltProcedure(exit);
    expected = EXPECTED.exists() ? (ObjectNode) JSON.readTree(EXPECTED) : JSON.createObjectNode();
    replicasAtStart = replicas();
    System.setOut(log);
    System.setErr(log);
    for (String step : steps) {
      log.println(millis() + " STEP " + step);
      try {
        step(step.replaceFirst("^try ", ""));
      } catch (Throwable e) {
        e.printStackTrace(log);
        STDERR.println("drill: step `" + step + "` failed" + reason(e));
        if (!step.startsWith("try ")) Runtime.getRuntime().halt(2);
      }
    }
    Runtime.getRuntime().halt(0);
  }

  static void step(String step) throws Exception {
    String[] words = step.split(" +");
    List<String> args = List.of(words).subList(1, words.length);
    switch (words[0]) {
      case "start" -> {
        for (String name : names(args))
          if (!SERVERS.containsKey(name)) {
            Server s = new Server(name);
            SERVERS.put(name, s);
            new Thread(s, s::start).start();
          }
      }
      case "wait" -> {
        if (!await(Drill::unsettled)) throw new TimeoutException(unsettled().toString());
      }
      case "produce" -> {
        Set<String> failed = produce(args, expected.withObject("/messages"));
        if (!failed.isEmpty()) throw new IOException(failed.toString());
      }
      case "stop" -> {
        for (String name : names(args)) {
          Server s = SERVERS.remove(name);
          if (s.broker != null) s.broker.shutdown(Duration.ofSeconds(15));
          if (s.controller != null) s.controller.shutdown();
        }
      }
      case "sh" -> {
        if (new ProcessBuilder("sh", "-c", "exec >&2; " + step.substring(3))
                .inheritIO()
                .start()
                .waitFor()
            != 0) throw new IOException("exit status is not 0");
      }
      case "judge" -> {
        ObjectNode report = judge();
        STDOUT.println(report);
        STDOUT.flush();
        Runtime.getRuntime().halt(report.get("verdict").asText().equals("whole") ? 0 : 1);
      }
      default -> Life.step(words[0], args);
    }
  }

  // ---- The state of the cluster

  static List<Server> alive() {
    return SERVERS.values().stream().filter(s -> s.fault == null).toList();
  }

  static List<Server> leaders() {
    return alive().stream().filter(Server::leads).toList();
  }

  static MetadataImage image() {
    return leaders().stream().findFirst().map(Server::image).orElse(MetadataImage.EMPTY);
  }

  static List<Server> serving() {
    var cluster = image().cluster();
    return alive().stream()
        .filter(
            s ->
                s.up
                    && s.broker != null
                    && cluster.broker(s.id) != null
                    && !cluster.broker(s.id).fenced())
        .toList();
  }

  static Map<String, PartitionRegistration> partitions(MetadataImage image) {
    Map<String, PartitionRegistration> all = new TreeMap<>();
    image
        .topics()
        .topicsByName()
        .forEach((name, topic) -> topic.partitions().forEach((i, p) -> all.put(name + "-" + i, p)));
    return all;
  }

  static List<String> partitions(Predicate<PartitionRegistration> test) {
    return partitions(image()).entrySet().stream()
        .filter(e -> test.test(e.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  static boolean online(PartitionRegistration p) {
    return serving().stream().anyMatch(s -> s.id == p.leader);
  }

  static boolean inSync(PartitionRegistration p) {
    return Arrays.stream(p.replicas)
        .allMatch(
            r ->
                Arrays.stream(p.isr).anyMatch(i -> i == r)
                    == serving().stream().anyMatch(s -> s.id == r));
  }

  static boolean agrees(Server s) {
    return objects(s.image()).equals(objects(image()))
        && partitions(s.image()).equals(partitions(image()));
  }

  static Map<String, String> objects(MetadataImage image) {
    Map<String, String> all = new TreeMap<>();
    image
        .topics()
        .topicsByName()
        .forEach(
            (name, t) ->
                all.put("topic:" + name, t.id() + ", " + t.partitions().size() + " partitions"));
    image
        .configs()
        .resourceData()
        .forEach(
            (r, c) ->
                c.data()
                    .forEach(
                        (key, value) ->
                            all.put(
                                "config:"
                                    + r.type().name().toLowerCase()
                                    + "/"
                                    + r.name()
                                    + "/"
                                    + key,
                                value)));
    image
        .acls()
        .acls()
        .values()
        .forEach(
            a ->
                all.put(
                    "acl:"
                        + a.principal()
                        + " "
                        + a.permissionType()
                        + " "
                        + a.operation()
                        + " "
                        + a.resourceType()
                        + " "
                        + a.resourceName(),
                    a.patternType() + " " + a.host()));
    image
        .scram()
        .mechanisms()
        .forEach(
            (m, users) ->
                users.forEach(
                    (name, c) ->
                        all.put("user:" + name, m + " " + Arrays.hashCode(c.storedKey()))));
    image
        .clientQuotas()
        .entities()
        .forEach(
            (e, q) ->
                all.put(
                    "quota:" + new TreeMap<>(e.entries()), new TreeMap<>(q.quotas()).toString()));
    image
        .features()
        .finalizedVersions()
        .forEach((name, level) -> all.put("feature:" + name, "" + level));
    image
        .features()
        .metadataVersion()
        .ifPresent(v -> all.put("feature:metadata.version", "" + v.featureLevel()));
    return all;
  }

  /** What keeps the running nodes from being a healthy cluster. */
  static List<String> unsettled() {
    List<String> open = new ArrayList<>();
    if (leaders().size() != 1) open.add(leaders().size() + " active controllers");
    for (Server s : alive()) {
      if (!s.up) open.add(s.getName() + " waits for " + s.waitsFor);
      else if (s.broker != null && !serving().contains(s)) open.add(s.getName() + " is fenced");
      else if (!agrees(s)) open.add(s.getName() + " has other metadata than the leader");
    }
    if (!serving().isEmpty())
      open.addAll(partitions(p -> !online(p) || !inSync(p) || p.addingReplicas.length > 0));
    return open;
  }

  /**
   * Waits until the list stays empty for a second. Gives up when it has shown nothing new for
   * PATIENCE.
   */
  static boolean await(Supplier<List<String>> open) throws InterruptedException {
    Set<List<String>> seen = new HashSet<>();
    long changed = millis();
    for (int calm = 0; calm < 4; Thread.sleep(300)) {
      List<String> now = open.get();
      calm = now.isEmpty() ? calm + 1 : 0;
      if (seen.add(now)) changed = millis();
      boolean loading = alive().stream().anyMatch(s -> !s.up && s.waitsFor == null);
      if (calm == 0
          && (millis() - changed > (loading ? 4 : 1) * PATIENCE
              || alive().stream().noneMatch(s -> s.is("controller")))) return false;
    }
    return true;
  }

  static Map<String, Replica> replicas() {
    Map<String, Replica> all = new TreeMap<>();
    for (String name : names(List.of()))
      for (String disk : properties(name).getProperty("log.dirs").split(","))
        for (File dir : files(new File(disk))) {
          if (!dir.isDirectory() || dir.getName().startsWith("__cluster_metadata")) continue;
          Replica replica = new Replica(new TreeMap<>(), new HashMap<>());
          for (File f : files(dir))
            if (f.getName().endsWith(".log"))
              try (FileRecords records = FileRecords.open(f, false)) {
                for (var b : records.batches()) {
                  replica.checksums.put(b.baseOffset(), b.checksum());
                  if (b.hasProducerId() && !b.isTransactional())
                    replica.producers.put(b.checksum(), b.producerId());
                }
              } catch (IOException | RuntimeException unreadableRest) {
              }
          all.put(name + "/" + dir.getName(), replica);
        }
    return all;
  }

  // ---- Clients

  static String addresses(String listener) {
    return String.join(
        ",",
        serving().stream()
            .flatMap(s -> Arrays.stream(s.file.getProperty("listeners").split(",")))
            .filter(l -> l.startsWith(listener + ":"))
            .map(l -> l.split("//")[1])
            .toList());
  }

  static Map<String, Object> client(Object... pairs) {
    Map<String, Object> c =
        new HashMap<>(
            Map.of(
                "bootstrap.servers",
                addresses("PLAINTEXT"),
                "enable.metrics.push",
                false,
                "request.timeout.ms",
                PATIENCE / 3,
                "default.api.timeout.ms",
                PATIENCE / 2,
                "delivery.timeout.ms",
                PATIENCE / 2,
                "max.block.ms",
                PATIENCE / 2,
                "linger.ms",
                1000));
    for (int i = 0; i < pairs.length; i += 2) c.put((String) pairs[i], pairs[i + 1]);
    return c;
  }

  static AdminClient admin(Object... pairs) {
    return AdminClient.create(client(pairs));
  }

  static KafkaProducer<String, String> producer(Object... pairs) {
    return new KafkaProducer<>(client(pairs), new StringSerializer(), new StringSerializer());
  }

  static ProducerRecord<String, String> message(String name) {
    TopicPartition p = partition(name);
    String text = Uuid.randomUuid().toString().substring(0, 10);
    return new ProducerRecord<>(p.topic(), p.partition(), text, text);
  }

  /**
   * Sends ten messages with acks=all to each online partition and notes the acknowledged ones.
   * Returns the partitions that failed.
   */
  static Set<String> produce(List<String> topics, ObjectNode acknowledged) {
    Set<String> failed = new ConcurrentSkipListSet<>();
    var producer = producer();
    for (String name : partitions(Drill::online))
      if (topics.isEmpty() ? !name.startsWith("__") : topics.contains(partition(name).topic()))
        for (int i = 0; i < 10 && failed.stream().noneMatch(f -> f.startsWith(name + ":")); i++) {
          var m = message(name);
          producer.send(
              m,
              (ack, e) -> {
                if (e == null) acknowledged.withObject("/" + name).put(m.value(), ack.offset());
                else failed.add(name + ": " + e.getClass().getSimpleName());
              });
        }
    producer.close(Duration.ofMillis(PATIENCE));
    return failed;
  }

  /** One aborted and one committed transaction on a partition. */
  static void transact(String name, ObjectNode acknowledged) throws Exception {
    var producer = producer("transactional.id", "ledger", "linger.ms", 0);
    try {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(message(name)).get();
      producer.abortTransaction();
      var m = message(name);
      producer.beginTransaction();
      long offset = producer.send(m).get().offset();
      producer.commitTransaction();
      acknowledged.withObject("/" + name).put(m.value(), offset);
    } finally {
      producer.close(Duration.ZERO);
    }
  }

  /** Every committed message that a consumer gets, as "partition value offset". */
  static Set<String> consume() {
    Set<String> read = new HashSet<>();
    var all =
        partitions(Drill::online).stream()
            .filter(n -> !n.startsWith("__"))
            .map(Drill::partition)
            .toList();
    if (all.isEmpty() || consume(all, read)) return read;

    // A corrupt batch blocks a consumer in all of its partitions.
    for (TopicPartition partition : all) consume(List.of(partition), read);
    return read;
  }

  /** Adds the messages of some partitions to `read`, and returns whether it reached their ends. */
  static boolean consume(List<TopicPartition> all, Set<String> read) {
    var consumer =
        new KafkaConsumer<>(
            client("isolation.level", "read_committed", "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.assign(all);
    for (long end = millis() + PATIENCE / 2; millis() < end; )
      try {
        for (var r : consumer.poll(Duration.ofMillis(300)))
          read.add(r.topic() + "-" + r.partition() + " " + r.value() + " " + r.offset());
        if (all.stream().allMatch(p -> consumer.currentLag(p).orElse(1) == 0)) return true;
      } catch (KafkaException e) {
        e.printStackTrace(log);
        java.util.concurrent.locks.LockSupport.parkNanos(Duration.ofMillis(300).toNanos());
      }
    return false;
  }

  // ---- The report

  static ObjectNode judge() throws Exception {
    await(Drill::unsettled);
    ObjectNode report = JSON.createObjectNode().put("verdict", "down"),
        lost = JSON.createObjectNode(),
        problems = JSON.createObjectNode();
    report.putNull("leader");
    for (Server s : leaders())
      report
          .put("leader", s.id)
          .put("epoch", s.shared.raftManager().client().leaderAndEpoch().epoch());
    report.set("unfenced", JSON.valueToTree(serving().stream().map(s -> s.id).toList()));
    if (!leaders().isEmpty()) judgeObjects(report, lost);
    boolean serves = !serving().isEmpty();
    if (serves) {
      judgeClients(report, lost, problems);
      judgeReplicas(problems);
    }
    if (leaders().size() > 1)
      note(problems, "severalLeaders", leaders().stream().map(Server::getName).toList());
    note(
        problems,
        "nodesDown",
        SERVERS.values().stream()
            .filter(s -> s.fault != null || !s.up || s.broker != null && !serving().contains(s))
            .map(Server::getName)
            .toList());
    note(
        problems,
        "metadataErrors",
        alive().stream().filter(s -> s.metadataErrors > 0).map(Server::getName).toList());
    if (!leaders().isEmpty())
      note(
          problems,
          "otherMetadata",
          lasting(
              () ->
                  alive().stream().filter(s -> s.up && !agrees(s)).map(Server::getName).toList()));
    if (serves)
      report.put(
          "verdict",
          lost.has("messages") || lost.has("groupOffsets")
              ? "data missing"
              : !lost.isEmpty() ? "objects missing" : !problems.isEmpty() ? "degraded" : "whole");
    report.set("missing", lost);
    report.set("problems", problems);
    for (Server s : SERVERS.values()) {
      ObjectNode o =
          report
              .withObject("/nodes")
              .putObject(s.getName())
              .put("state", s.fault != null ? "failed" : s.up ? "up" : "hangs");
      if (s.fault != null) o.put("fault", s.fault);
      else if (!s.up) o.put("waitsFor", s.waitsFor);
      synchronized (s.said) {
        note(o, "said", s.said.values().stream().limit(6).toList());
      }
    }
    return report.put("seconds", millis() / 1000);
  }

  static void judgeObjects(ObjectNode report, ObjectNode lost) {
    Map<String, String> found = objects(image());
    List<String> missing = new ArrayList<>();
    for (var e : expected.path("objects").properties()) {
      String value = found.remove(e.getKey());
      if (!e.getValue().asText().equals(value))
        missing.add(e.getKey() + (value == null ? "" : " is now " + value));
    }
    int count = expected.path("objects").size();
    note(
        report.putObject("objects").put("expected", count).put("found", count - missing.size()),
        "extra",
        found.keySet());
    note(lost, "objects", missing);
  }

  static void judgeClients(ObjectNode report, ObjectNode lost, ObjectNode problems)
      throws Exception {
    ObjectNode probes = JSON.createObjectNode();
    AdminClient admin = admin();
    attempt(
        problems,
        "createTopic",
        () -> {
          String topic = "probe" + System.currentTimeMillis();
          admin.createTopics(List.of(new NewTopic(topic, 1, (short) serving().size()))).all().get();
          await(
              () ->
                  serving().stream()
                      .filter(s -> s.image().topics().getTopic(topic) == null)
                      .map(Server::getName)
                      .toList());
          attempt(problems, "transaction", () -> transact(topic + "-0", JSON.createObjectNode()));
        });
    attempt(
        problems,
        "quorum",
        () -> {
          QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
          var voters =
              quorum.voters().stream()
                  .filter(v -> v.logEndOffset() >= 0)
                  .map(v -> v.replicaId())
                  .sorted()
                  .toList();
          report.set("voters", JSON.valueToTree(voters));
          note(
              problems,
              "notVoting",
              alive().stream()
                  .filter(s -> s.is("controller") && !voters.contains(s.id))
                  .map(Server::getName)
                  .toList());
        });
    attempt(problems, "produce", () -> note(problems, "produce", produce(List.of(), probes)));
    Set<String> read = consume();
    note(lost, "messages", tally(expected.path("messages"), read, report.putObject("messages")));
    note(problems, "newMessagesLost", tally(probes, read, report.putObject("newMessages")));
    Set<String> offsets = new HashSet<>();
    for (var g : expected.path("groups").properties())
      attempt(
          problems,
          "groups",
          () ->
              admin
                  .listConsumerGroupOffsets(g.getKey())
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .forEach(
                      (p, o) -> {
                        if (o != null) offsets.add(g.getKey() + " " + p + " " + o.offset());
                      }));
    note(
        lost,
        "groupOffsets",
        tally(expected.path("groups"), offsets, report.putObject("groupOffsets")));
    for (String key : objects(image()).keySet())
      if (key.startsWith("user:"))
        attempt(
            problems,
            "login",
            () ->
                admin(
                        "bootstrap.servers",
                        addresses("SASL_PLAINTEXT"),
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "SCRAM-SHA-256",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%1$s\" password=\"%1$s-secret\";"
                            .formatted(key.substring(5)))
                    .describeCluster()
                    .clusterId()
                    .get());
  }

  /**
   * Counts the entries of {name: {key: offset}} that are among `found`, and lists the names that
   * lack some.
   */
  static List<String> tally(JsonNode wanted, Set<String> found, ObjectNode counts) {
    List<String> lacking = new ArrayList<>();
    long all = 0, missing = 0;
    for (var e : wanted.properties()) {
      long n =
          e.getValue().properties().stream()
              .filter(m -> !found.contains(e.getKey() + " " + m.getKey() + " " + m.getValue()))
              .count();
      if (n > 0) lacking.add(e.getKey() + ": " + n + " of " + e.getValue().size());
      all += e.getValue().size();
      missing += n;
    }
    counts.put("expected", all).put("found", all - missing);
    return lacking;
  }

  static void judgeReplicas(ObjectNode problems) throws Exception {
    note(problems, "offline", partitions(p -> !online(p)));
    note(problems, "outOfSync", lasting(() -> partitions(p -> online(p) && !inSync(p))));
    note(
        problems,
        "replicasDiffer",
        lasting(
            () -> {
              Map<String, Replica> now = replicas();
              return partitions(image()).keySet().stream()
                  .filter(
                      p ->
                          serving().stream()
                                  .map(s -> now.get(s.getName() + "/" + p))
                                  .filter(Objects::nonNull)
                                  .distinct()
                                  .count()
                              > 1)
                  .toList();
            }));
    Map<Long, Long> old = new HashMap<>();
    replicasAtStart.values().forEach(r -> old.putAll(r.producers));
    long highest = old.values().stream().max(Long::compare).orElse(-1L);
    boolean low =
        replicas().values().stream()
            .flatMap(r -> r.producers.entrySet().stream())
            .anyMatch(b -> !old.containsKey(b.getKey()) && b.getValue() <= highest);
    if (low)
      problems.put(
          "producerIdsReused",
          "new producers get ids at or below " + highest + ", which the data logs already contain");
  }

  // ---- Small things

  interface Action {
    void run() throws Exception;
  }

  static void attempt(ObjectNode problems, String name, Action action) {
    try {
      action.run();
    } catch (Exception e) {
      problems.put(name, brief(reason(e).substring(2)));
    }
  }

  static void note(ObjectNode out, String name, Collection<String> items) {
    if (!items.isEmpty()) out.set(name, JSON.valueToTree(items));
  }

  /** The list, if it does not become empty within a few seconds. */
  static List<String> lasting(Supplier<List<String>> list) throws InterruptedException {
    for (int i = 0; ; i++, Thread.sleep(1000)) {
      List<String> now = list.get();
      if (now.isEmpty() || i == 4) return now;
    }
  }

  static void heard(String level, String logger, String text, Throwable e) {
    ThreadGroup group = Thread.currentThread().getThreadGroup();
    if (!text.contains("Config values:"))
      log.println(millis() + " " + group.getName() + " " + level + " " + text + reason(e));
    if (!(group instanceof Server s) || s.fault != null) return;
    if (text.contains("] Waiting for ")) s.waitsFor = text.split("Waiting for ")[1];
    if (text.contains("] Finished waiting for ")) s.waitsFor = null;
    if (level.equals("info") && !text.contains("Unable to register") || NOISE.matcher(text).find())
      return;
    String line = brief(text.replaceFirst("^\\[.*?\\] ", "") + reason(e)),
        shape = line.replaceAll("\\S*\\d\\S*", "");
    s.said.putIfAbsent(shape.substring(0, Math.min(50, shape.length())), line);
  }

  static String reason(Throwable e) {
    if (e == null) return "";
    while (e.getCause() != null) e = e.getCause();
    return ": " + e.getClass().getSimpleName() + ": " + e.getMessage();
  }

  static String brief(String text) {
    text = text.replace(HERE, "");
    return text.length() > 400
        ? text.substring(0, 200) + " ... " + text.substring(text.length() - 195)
        : text;
  }

  /** The node directories whose names begin with one of the words; all without words. */
  static List<String> names(List<String> words) {
    return files(new File(".")).stream()
        .filter(d -> new File(d, "server.properties").exists())
        .map(File::getName)
        .filter(n -> words.isEmpty() || words.stream().anyMatch(n::startsWith))
        .toList();
  }

  static List<File> files(File dir) {
    File[] all = dir.listFiles();
    return all == null ? List.of() : Arrays.stream(all).sorted().toList();
  }

  static Properties properties(String name) {
    Properties p;
    try {
      p = Utils.loadProps(name + "/server.properties");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    for (String dir :
        (p.getProperty("log.dirs", "/") + "," + p.getProperty("metadata.log.dir", ".")).split(","))
      if (!Path.of(dir.trim()).toAbsolutePath().normalize().startsWith(HERE))
        throw new IllegalArgumentException(
            name + ": log directories must be relative paths inside the cluster's directory");
    return p;
  }

  static TopicPartition partition(String name) {
    int dash = name.lastIndexOf('-');
    return new TopicPartition(name.substring(0, dash), Integer.parseInt(name.substring(dash + 1)));
  }

  static long millis() {
    return (System.nanoTime() - BEGIN) / 1000000;
  }
}
