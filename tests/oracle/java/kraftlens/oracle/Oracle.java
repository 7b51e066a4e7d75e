package kraftlens.oracle;

import org.apache.kafka.controller.Elections;
import org.apache.kafka.controller.FeatureUpdates;

import java.io.BufferedWriter;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The commands of tests/oracle/run that need Kafka's classes. */
public final class Oracle {
    private Oracle() {
    }

    public static void main(String[] args) throws Exception {
        List<String> operands = Arrays.asList(args).subList(1, args.length);
        switch (args[0]) {
            case "trees" -> trees(Path.of(operands.get(0)), operands.subList(1, operands.size()));
            case "moments" -> moments(Path.of(operands.get(0)), operands.subList(1, operands.size()));
            case "counts" -> {
                for (String path : operands) {
                    System.out.println(Counts.of(Replay.of(Path.of(path), Long.MAX_VALUE).image()));
                }
            }
            case "authorize" -> {
                for (String directory : operands) {
                    System.out.println(Authorizations.decideAll(Path.of(directory)));
                }
            }
            case "records" -> records(operands);
            case "dump" -> DumpLog.toStandardOutput(operands);
            case "time" -> time(Path.of(operands.get(0)));
            case "snapshot" -> {
                for (int at = 0; at + 2 < operands.size(); at += 3) {
                    snapshot(Path.of(operands.get(at)), operands.get(at + 1), Path.of(operands.get(at + 2)));
                }
            }
            case "large" -> large(Path.of(operands.get(0)), operands.subList(1, operands.size()));
            case "node" -> LiveNode.run(Path.of(operands.get(0)), Integer.parseInt(operands.get(1)), System.out);
            case "coordinators" -> Coordinators.record(Path.of(operands.get(0)));
            case "start" -> LoneController.run(Path.of(operands.get(0)), System.out);
            case "messages" -> Messages.run(operands.get(0), operands.subList(1, operands.size()), System.out);
            case "features" -> features(Path.of(operands.get(0)));
            case "elections" -> elections(Path.of(operands.get(0)));
            case "goldens" -> new Goldens(Path.of(operands.get(0)), Path.of(operands.get(1)))
                .writeInto(Path.of(operands.get(2)));
            default -> throw new IllegalArgumentException(args[0]);
        }
        // Some of Kafka's classes leave threads behind that would keep the process alive.
        System.exit(0);
    }

    private static void trees(Path out, List<String> paths) throws IOException {
        for (int number = 0; number < paths.size(); number++) {
            tree(out, number, Replay.of(Path.of(paths.get(number)), Long.MAX_VALUE));
        }
    }

    private static void moments(Path out, List<String> pairs) throws IOException {
        for (int number = 0; 2 * number + 1 < pairs.size(); number++) {
            Path path = Path.of(pairs.get(2 * number));
            tree(out, number, Replay.of(path, Long.parseLong(pairs.get(2 * number + 1))));
        }
    }

    private static void tree(Path out, int number, Replay replay) throws IOException {
        Files.createDirectories(out);
        TreeLines tree = TreeLines.of(replay.image());
        Files.write(out.resolve(number + ".jsonl"), tree.lines());
        List<String> faults = replay.faults();
        faults.addAll(tree.faults());
        Files.write(out.resolve(number + ".faults"), faults);
    }

    private static void records(List<String> files) throws IOException {
        try (PrintWriter out = standardOutput()) {
            for (String file : files) {
                RecordLines.print(Path.of(file), out::println);
            }
        }
    }

    private static void time(Path path) throws IOException {
        long start = System.nanoTime();
        Replay replay = Replay.of(path, Long.MAX_VALUE);
        long elapsed = (System.nanoTime() - start) / 1_000_000;
        System.out.printf("records=%d topics=%d ms=%d%n", replay.records(),
            replay.image().topics().topicsById().size(), elapsed);
    }

    private static void snapshot(Path path, String end, Path out) throws IOException {
        Replay replay = Replay.of(path, end.equals("end") ? Long.MAX_VALUE : Long.parseLong(end));
        replay.faults().forEach(System.err::println);
        System.out.println(Checkpoints.write(out, replay.image()));
    }

    /** A line for each of the file: LOG, NODE, registered or default, VOTERS, kraft.version, CHANGES; by tabs. */
    private static void features(Path questions) throws IOException {
        try (PrintWriter out = standardOutput()) {
            for (String line : Files.readAllLines(questions)) {
                String[] parts = line.split("\t", -1);
                FeatureUpdates updates = new FeatureUpdates(
                    DataRecords.of(Path.of(parts[0])),
                    Integer.parseInt(parts[1]),
                    parts[2].equals("registered"),
                    words(parts[3]).stream().map(Integer::valueOf).toList(),
                    Integer.parseInt(parts[4]),
                    words(parts[5]));
                out.println(String.join("\t", updates.answers()).replace('\n', ' '));
            }
        }
    }

    /** A line for each of the file: LOG, NODE, its KEY=VALUE, STEPS; by tabs. */
    private static void elections(Path questions) throws IOException {
        try (PrintWriter out = standardOutput()) {
            for (String line : Files.readAllLines(questions)) {
                String[] parts = line.split("\t", -1);
                Map<String, Object> config = new HashMap<>();
                words(parts[2]).forEach(word -> config.put(word.split("=")[0], word.split("=")[1]));
                Elections elections = new Elections(
                    DataRecords.of(Path.of(parts[0])), Integer.parseInt(parts[1]), config);
                words(parts[3]).forEach(elections::step);
                out.println(String.join("\t", elections.partitions()));
            }
        }
    }

    private static List<String> words(String list) {
        return list.isEmpty() ? List.of() : Arrays.asList(list.split(","));
    }

    private static void large(Path out, List<String> numbers) throws IOException {
        int[] n = numbers.stream().mapToInt(Integer::parseInt).toArray();
        new LargeState(n[0], n[1], n[2], n[3]).writeInto(out).forEach(System.out::println);
    }

    private static PrintWriter standardOutput() {
        return new PrintWriter(new BufferedWriter(new OutputStreamWriter(
            new FileOutputStream(FileDescriptor.out), StandardCharsets.UTF_8)));
    }
}
