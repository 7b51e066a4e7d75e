package kraftlens.oracle;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Kafka's StandardAuthorizer on the ACLs of a log. */
final class Authorizations {
    private Authorizations() {
    }

    private record Client(KafkaPrincipal principal, InetAddress clientAddress, String listenerName,
        SecurityProtocol securityProtocol, int requestType, int requestVersion, String clientId,
        int correlationId) implements AuthorizableRequestContext {
    }

    /**
     * The directory has log/, settings.properties and requests.tsv, whose lines are PRINCIPAL, ADDRESS,
     * OPERATION, RESOURCE_TYPE and NAME. The result has a letter for each: A if it is allowed, D if it is
     * denied, and F if it fails. It is "not loaded" if the authorizer refuses the ACLs.
     */
    static String decideAll(Path directory) throws IOException {
        StandardAuthorizer authorizer = new StandardAuthorizer();
        String settings = directory.resolve("settings.properties").toString();
        authorizer.configure(Utils.propsToStringMap(Utils.loadProps(settings)));
        authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
        var acls = Replay.of(directory.resolve("log"), Long.MAX_VALUE).image().acls().acls();
        try {
            authorizer.loadSnapshot(acls);
        } catch (RuntimeException refused) {
            return "not loaded";
        }
        authorizer.completeInitialLoad();

        StringBuilder letters = new StringBuilder();
        for (String line : Files.readAllLines(directory.resolve("requests.tsv"))) {
            letters.append(decide(authorizer, line.split("\t")));
        }
        return letters.toString();
    }

    private static char decide(StandardAuthorizer authorizer, String[] request) throws IOException {
        String[] principal = request[0].split(":", 2);
        Client client = new Client(new KafkaPrincipal(principal[0], principal[1]),
            InetAddress.getByName(request[1]), "CLIENT", SecurityProtocol.SASL_SSL, 0, 0, "", 0);
        var resource = new ResourcePattern(ResourceType.fromString(request[3]), request[4], PatternType.LITERAL);
        Action action = new Action(AclOperation.fromString(request[2]), resource, 1, false, false);
        try {
            return authorizer.authorize(client, List.of(action)).get(0) == AuthorizationResult.ALLOWED ? 'A' : 'D';
        } catch (IllegalStateException failure) {
            return 'F';
        }
    }
}
