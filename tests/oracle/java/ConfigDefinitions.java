import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;

/**
 * Prints a JSON line for each broker and topic config that a release defines. It runs from source,
 * with the jars of any release from 3.3 on.
 */
public class ConfigDefinitions {
  static final ObjectMapper JSON = new ObjectMapper();

  public static void main(String[] args) throws Exception {
    print("broker", (ConfigDef) callScala("kafka.server.KafkaConfig", "configDef"), updateModes());
    print("topic", topicDefinitions(), Map.of());
    System.exit(0);
  }

  static void print(String scope, ConfigDef definitions, Map<?, ?> updateModes) {
    for (ConfigDef.ConfigKey key : definitions.configKeys().values()) {
      ObjectNode row = JSON.createObjectNode().put("scope", scope).put("name", key.name);
      row.put("type", key.type.name().toLowerCase(Locale.ROOT));
      row.put("validator", key.validator != null);
      row.put("required", !key.hasDefault());
      row.put("dynamic", (String) updateModes.get(key.name));
      if (!key.hasDefault() || key.defaultValue == null) {
        row.putNull("default");
      } else if (key.defaultValue instanceof Class<?> type) {
        row.put("default", type.getName());
      } else {
        row.put("default", key.defaultValue.toString());
      }
      System.out.println(row);
    }
  }

  // The methods below hide the differences between releases.

  static ConfigDef topicDefinitions() throws Exception {
    try {
      Class<?> config = Class.forName("org.apache.kafka.storage.internals.log.LogConfig");
      return (ConfigDef) config.getMethod("configDefCopy").invoke(null);
    } catch (ClassNotFoundException e) {
      // Before 3.5, it was written in Scala.
      return (ConfigDef) callScala("kafka.log.LogConfig", "configDefCopy");
    }
  }

  /** The column "Update Mode" of Kafka's documentation, without the keys that are read-only. */
  static Map<?, ?> updateModes() throws Exception {
    try {
      Class<?> config = Class.forName("org.apache.kafka.server.config.DynamicBrokerConfig");
      return (Map<?, ?>) config.getMethod("dynamicConfigUpdateModes").invoke(null);
    } catch (ClassNotFoundException | NoSuchMethodException e) {
      return (Map<?, ?>) callScala("kafka.server.DynamicBrokerConfig", "dynamicConfigUpdateModes");
    }
  }

  static Object callScala(String objectName, String method) throws Exception {
    Object object = Class.forName(objectName + "$").getField("MODULE$").get(null);
    return object.getClass().getMethod(method).invoke(object);
  }
}
