package kraftlens.oracle;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.common.Feature;

/**
 * A node of its own on loopback, broker and controller in one, that writes its metadata log while others
 * read it: small segments and frequent snapshots, topics created, configured and deleted.
 */
final class LiveNode {
    private static final String CONTROLLER = "CONTROLLER";

    private final int brokerPort;
    private final Map<String, String> settings = new HashMap<>();

    private LiveNode(Path folder) throws IOException {
        int[] ports = freePorts(2);
        this.brokerPort = ports[0];
        settings.put("process.roles", "broker,controller");
        settings.put("node.id", "1");
        settings.put("listeners",
            "PLAINTEXT://127.0.0.1:" + ports[0] + "," + CONTROLLER + "://127.0.0.1:" + ports[1]);
        settings.put("advertised.listeners", "PLAINTEXT://127.0.0.1:" + ports[0]);
        settings.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT," + CONTROLLER + ":PLAINTEXT");
        settings.put("controller.listener.names", CONTROLLER);
        settings.put("controller.quorum.voters", "1@127.0.0.1:" + ports[1]);
        settings.put("log.dirs", folder.toString());
        settings.put("offsets.topic.replication.factor", "1");
        settings.put("internal.metadata.log.segment.bytes", "8192");
        settings.put("metadata.log.max.record.bytes.between.snapshots", "16384");
        settings.put("metadata.max.idle.interval.ms", "100");
    }

    /** Ports that nobody listens on at this moment. */
    static int[] freePorts(int count) throws IOException {
        ServerSocket[] sockets = new ServerSocket[count];
        int[] ports = new int[count];
        for (int index = 0; index < count; index++) {
            sockets[index] = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
            ports[index] = sockets[index].getLocalPort();
        }
        for (ServerSocket socket : sockets) {
            socket.close();
        }
        return ports;
    }

    /** Formats the folder, starts the node, makes so many rounds of changes, and stops it. */
    static void run(Path folder, int rounds, PrintStream progress) throws Exception {
        Files.createDirectories(folder);
        LiveNode node = new LiveNode(folder);
        format(1, Uuid.randomUuid(), folder);
        KafkaRaftServer server = new KafkaRaftServer(new KafkaConfig(node.settings, false), Time.SYSTEM);
        server.startup();
        progress.println("started");
        try (Admin admin = Admin.create(Map.<String, Object>of(
                AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, "127.0.0.1:" + node.brokerPort))) {
            for (int round = 0; round < rounds; round++) {
                change(admin, round);
                progress.println("round " + round);
            }
        } finally {
            server.shutdown();
            server.awaitShutdown();
        }
        progress.println("stopped");
    }

    static void format(int node, Uuid cluster, Path folder) throws Exception {
        new Formatter()
            .setNodeId(node)
            .setClusterId(cluster.toString())
            .setDirectories(List.of(folder.toString()))
            .setMetadataLogDirectory(folder.toString())
            .setControllerListenerName(CONTROLLER)
            .setSupportedFeatures(Feature.PRODUCTION_FEATURES)
            .setPrintStream(new PrintStream(OutputStream.nullOutputStream()))
            .run();
    }

    private static void change(Admin admin, int round) throws Exception {
        String name = "live-" + round;
        admin.createTopics(List.of(new NewTopic(name, 3, (short) 1))).all().get();
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        ConfigEntry retention = new ConfigEntry("retention.ms", Integer.toString(1000 + round));
        Collection<AlterConfigOp> set = List.of(new AlterConfigOp(retention, AlterConfigOp.OpType.SET));
        admin.incrementalAlterConfigs(Map.of(topic, set)).all().get();
        if (round % 3 == 2) {
            admin.deleteTopics(List.of("live-" + (round - 1))).all().get();
        }
        Thread.sleep(100);
    }
}
