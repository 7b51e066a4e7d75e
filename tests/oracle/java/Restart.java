import java.io.File;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.loader.MetadataBatchLoader;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.fault.FaultHandler;

/**
 * Compares a running node with a restarted one, using Kafka's own loader. It runs from source, with
 * the jars of any release from 3.7 on. Each argument is a __cluster_metadata-0 directory.
 *
 * <p>The running node starts from the oldest snapshot, and applies each record by itself. The
 * restarted one starts from the newest snapshot, and applies each segment at once.
 *
 * <p>It prints one line for each directory, with these entries separated by tabs: "fault" if the
 * restart fails, or else the tree path of each lost user and each extra config of an existing topic.
 */
public class Restart {
  public static void main(String[] directories) throws Exception {
    for (String directory : directories) {
      System.out.println(String.join("\t", compare(new File(directory))));
    }
  }

  static Set<String> compare(File directory) throws Exception {
    TreeMap<Long, File> segments = filesByOffset(directory, "\\d{20}\\.log");
    TreeMap<Long, File> snapshots = filesByOffset(directory, "\\d{20}-\\d{10}\\.checkpoint");
    // The log repeats what formatting wrote.
    snapshots.put(0L, null);
    long oldest = snapshots.ceilingKey(segments.firstKey());
    long newest = snapshots.lastKey();

    Node running = new Node(read(snapshots.get(oldest), 0));
    Node restarted = new Node(read(snapshots.get(newest), 0));
    for (File segment : segments.values()) {
      for (ApiMessageAndVersion record : read(segment, oldest)) {
        running.apply(List.of(record));
      }
      restarted.apply(read(segment, newest));
    }
    if (restarted.hasFailed) {
      return Set.of("fault");
    }

    Set<String> differences = running.users();
    differences.removeAll(restarted.users());
    differences.addAll(restarted.topicConfigs());
    differences.removeAll(running.topicConfigs());
    return differences;
  }

  static class Node {
    final MetadataBatchLoader loader;
    MetadataImage image;
    boolean hasFailed;

    Node(List<ApiMessageAndVersion> snapshot) throws Exception {
      MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
      snapshot.forEach(record -> delta.replay(record.message()));
      delta.finishSnapshot();
      image = delta.apply(MetadataProvenance.EMPTY);

      FaultHandler onFault =
          (message, cause) -> {
            hasFailed = true;
            return new RuntimeException(message);
          };
      MetadataBatchLoader.MetadataUpdater onImage = (changes, next, manifest) -> image = next;

      // LogContext has moved between releases, and newer ones also take a SupportedConfigChecker.
      Constructor<?> constructor = MetadataBatchLoader.class.getConstructors()[0];
      Class<?>[] types = constructor.getParameterTypes();
      Object logContext = types[0].getConstructor().newInstance();
      List<Object> arguments = new ArrayList<>(List.of(logContext, Time.SYSTEM, onFault, onImage));
      if (types.length > arguments.size()) {
        arguments.add(types[arguments.size()].getField("TRUE").get(null));
      }
      loader = (MetadataBatchLoader) constructor.newInstance(arguments.toArray());
      loader.resetToImage(image);
    }

    void apply(List<ApiMessageAndVersion> records) throws Exception {
      for (ApiMessageAndVersion record : records) {
        loader.loadBatch(Batch.data(0, 1, 0, 1, List.of(record)), LeaderAndEpoch.UNKNOWN);
      }
      call(loader, "maybeFlushBatches", LeaderAndEpoch.UNKNOWN, true);
    }

    Set<String> users() {
      Set<String> paths = new TreeSet<>();
      for (var mechanism : image.scram().mechanisms().entrySet()) {
        for (String user : mechanism.getValue().keySet()) {
          paths.add("/image/scram/" + mechanism.getKey().mechanismName() + "/" + user);
        }
      }
      return paths;
    }

    Set<String> topicConfigs() {
      Set<String> paths = new TreeSet<>();
      for (String topic : image.topics().topicsByName().keySet()) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        Map<String, String> configs = image.configs().configMapForResource(resource);
        configs.keySet().forEach(key -> paths.add("/image/configs/TOPIC:" + topic + "/" + key));
      }
      return paths;
    }
  }

  static TreeMap<Long, File> filesByOffset(File directory, String pattern) {
    TreeMap<Long, File> files = new TreeMap<>();
    for (File file : directory.listFiles((parent, name) -> name.matches(pattern))) {
      files.put(Long.parseLong(file.getName().substring(0, 20)), file);
    }
    return files;
  }

  /** The metadata records from an offset on. Without a file, there are none. */
  static List<ApiMessageAndVersion> read(File file, long from) throws Exception {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    if (file == null) {
      return records;
    }

    Method parse = memoryRecordsClass().getMethod("readableRecords", ByteBuffer.class);
    Object content = parse.invoke(null, ByteBuffer.wrap(Files.readAllBytes(file.toPath())));
    for (Object batch : (Iterable<?>) call(content, "batches")) {
      if ((boolean) call(batch, "isControlBatch") || (long) call(batch, "lastOffset") < from) {
        continue;
      }
      for (Object record : (Iterable<?>) batch) {
        ByteBuffer value = (ByteBuffer) call(record, "value");
        ByteBufferAccessor reader = new ByteBufferAccessor(value);
        records.add(MetadataRecordSerde.INSTANCE.read(reader, value.remaining()));
      }
    }
    return records;
  }

  static Class<?> memoryRecordsClass() throws ClassNotFoundException {
    try {
      return Class.forName("org.apache.kafka.common.record.internal.MemoryRecords");
    } catch (ClassNotFoundException olderRelease) {
      return Class.forName("org.apache.kafka.common.record.MemoryRecords");
    }
  }

  /** Passes as many of the arguments as the method takes in this release. */
  static Object call(Object target, String name, Object... arguments) throws Exception {
    for (Method method : target.getClass().getMethods()) {
      if (method.getName().equals(name)) {
        return method.invoke(target, Arrays.copyOf(arguments, method.getParameterCount()));
      }
    }
    throw new NoSuchMethodException(name);
  }
}
