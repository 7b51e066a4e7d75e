package kraftlens.oracle;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import org.slf4j.impl.StaticLoggerBinder;

/** Runs Kafka's own main class, of any release. Standard output gets what server.log would. */
public final class LoggingServer {
  private LoggingServer() {}

  static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss,SSS");

  /** An entry in the layout of Kafka's config/log4j2.yaml. */
  static String entry(String level, String logger, String text, Throwable error) {
    StringWriter trace = new StringWriter();
    if (error != null) error.printStackTrace(new PrintWriter(trace));
    String time = TIME.format(LocalDateTime.now());
    return "[%s] %s %s (%s)\n%s".formatted(time, level.toUpperCase(), text, logger, trace);
  }

  public static void main(String[] args) {
    StaticLoggerBinder.sink =
        (level, logger, text, error) -> System.out.print(entry(level, logger, text, error));
    kafka.Kafka.main(args);
  }
}
