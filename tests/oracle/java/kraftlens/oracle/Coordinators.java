package kraftlens.oracle;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Time;

/**
 * Asks a cluster for the coordinators of random names. It has a broker for each partition of the internal
 * topics, so that an answer also shows the partition.
 */
final class Coordinators {
    private static final int BROKERS = 5;
    private static final int NAMES = 200;
    /** The first version that takes several names. */
    private static final short VERSION = 4;

    private final int[] ports;

    private Coordinators() throws Exception {
        // The controller has the first, and each broker the one at its ID.
        ports = LiveNode.freePorts(BROKERS + 1);
    }

    /**
     * Leaves node-1 and kafka.jsonl in the folder. The last thing that happens is that both topics are
     * expanded, after which the brokers are asked again. The nodes end with the JVM, without a shutdown.
     */
    static void record(Path folder) throws Exception {
        Coordinators cluster = new Coordinators();
        Uuid clusterId = Uuid.randomUuid();
        for (int id = 1; id <= BROKERS; id++) {
            cluster.start(id, clusterId, folder.resolve("node-" + id));
        }

        List<String> names = randomNames();
        Map<String, Integer> groups = cluster.ask(CoordinatorType.GROUP, names);
        Map<String, Integer> transactions = cluster.ask(CoordinatorType.TRANSACTION, names);
        cluster.expand();

        List<String> lines = new ArrayList<>();
        addLines("group", names, groups, cluster.ask(CoordinatorType.GROUP, names), lines);
        addLines("transactional-id", names, transactions, cluster.ask(CoordinatorType.TRANSACTION, names), lines);
        Files.write(folder.resolve("kafka.jsonl"), lines);
    }

    private static void addLines(String kind, List<String> names, Map<String, Integer> before,
            Map<String, Integer> after, List<String> lines) {
        for (String name : names) {
            lines.add(Json.object().put("kind", kind).put("name", name).put("hash", name.hashCode())
                .put("coordinator", before.get(name)).put("afterExpansion", after.get(name)).toString());
        }
    }

    private static List<String> randomNames() {
        // The hash of the first is Integer.MIN_VALUE, which has no absolute value.
        Set<String> names = new LinkedHashSet<>(List.of("polygenelubricants"));
        int[] characters = "abcxyzABC0189-_.:/ {?\u00eb\u00df\u0436\u6ce8\uff21\ud83d\ude80".codePoints().toArray();
        Random random = new Random(1);
        while (names.size() < NAMES) {
            StringBuilder name = new StringBuilder();
            for (int left = 1 + random.nextInt(30); left > 0; left--) {
                name.appendCodePoint(characters[random.nextInt(characters.length)]);
            }
            names.add(name.toString());
        }
        return List.copyOf(names);
    }

    private void start(int id, Uuid clusterId, Path folder) throws Exception {
        String listener = "PLAINTEXT://127.0.0.1:" + ports[id];
        Map<String, String> settings = new HashMap<>();
        settings.put("process.roles", id == 1 ? "broker,controller" : "broker");
        settings.put("node.id", Integer.toString(id));
        settings.put("listeners", id == 1 ? listener + ",CONTROLLER://127.0.0.1:" + ports[0] : listener);
        settings.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
        settings.put("controller.listener.names", "CONTROLLER");
        settings.put("controller.quorum.voters", "1@127.0.0.1:" + ports[0]);
        settings.put("log.dirs", folder.toString());
        settings.put("log.cleaner.dedupe.buffer.size", "2097152");
        settings.put("offsets.topic.num.partitions", Integer.toString(BROKERS));
        settings.put("transaction.state.log.num.partitions", "3");
        // A broker must not be fenced on a busy machine, because its partitions would move.
        settings.put("broker.session.timeout.ms", "300000");

        Files.createDirectories(folder);
        LiveNode.format(id, clusterId, folder);
        new KafkaRaftServer(new KafkaConfig(settings, false), Time.SYSTEM).startup();
    }

    private void expand() throws Exception {
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", "127.0.0.1:" + ports[1]))) {
            NewPartitions count = NewPartitions.increaseTo(7);
            admin.createPartitions(Map.of("__consumer_offsets", count, "__transaction_state", count)).all().get();
        }
        // The brokers fetch the new partitions.
        Thread.sleep(5000);
    }

    /** The first request makes Kafka create the topic, so it is repeated until every name has an answer. */
    private Map<String, Integer> ask(CoordinatorType type, List<String> names) throws Exception {
        for (int attempt = 0; attempt < 300; attempt++) {
            Map<String, Integer> found = new HashMap<>();
            for (var coordinator : send(type, names).data().coordinators()) {
                if (coordinator.errorCode() == 0) {
                    found.put(coordinator.key(), coordinator.nodeId());
                }
            }
            if (found.size() == names.size()) {
                return found;
            }
            Thread.sleep(500);
        }
        throw new IllegalStateException("no coordinators of type " + type);
    }

    private FindCoordinatorResponse send(CoordinatorType type, List<String> names) throws Exception {
        var data = new FindCoordinatorRequestData().setKeyType(type.id()).setCoordinatorKeys(names);
        var header = new RequestHeader(ApiKeys.FIND_COORDINATOR, VERSION, "oracle", 0);
        ByteBuffer request = new FindCoordinatorRequest.Builder(data).build(VERSION).serializeWithHeader(header);

        try (Socket socket = new Socket("127.0.0.1", ports[1])) {
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(request.remaining());
            out.write(request.array(), request.arrayOffset() + request.position(), request.remaining());

            DataInputStream in = new DataInputStream(socket.getInputStream());
            ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
            return (FindCoordinatorResponse) AbstractResponse.parseResponse(response, header);
        }
    }
}
