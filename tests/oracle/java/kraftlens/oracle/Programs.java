package kraftlens.oracle;

import java.io.*;
import java.lang.reflect.InvocationTargetException;
import java.util.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.utils.internals.Exit;
import org.slf4j.impl.StaticLoggerBinder;

/**
 * Runs many of Kafka's servers and tools in one JVM, as if each were a process. A line of standard
 * input is `OUT CLASS ARG...`, separated by tabs, or `OUT` alone to terminate that program. What it
 * prints and logs goes to the file OUT, and OUT.exit appears when it has ended.
 */
public final class Programs {
  private Programs() {}

  static final InheritableThreadLocal<Program> CURRENT = new InheritableThreadLocal<>();

  static final class Program {
    final String path;
    final PrintStream out;
    volatile Runnable shutdownHook = () -> {};

    Program(String path) throws IOException {
      this.path = path;
      out = new PrintStream(new FileOutputStream(path), true);
    }

    void run(String mainClass, String[] args) {
      CURRENT.set(this);
      try {
        Class.forName(mainClass).getMethod("main", String[].class).invoke(null, (Object) args);
      } catch (InvocationTargetException e) {
        out.print("Exception in thread \"main\" ");
        e.getCause().printStackTrace(out);
      } catch (ReflectiveOperationException e) {
        e.printStackTrace(out);
      }
      end();
    }

    void terminate() {
      CURRENT.set(this);
      shutdownHook.run();
    }

    void end() {
      out.close();
      try {
        new File(path + ".exit").createNewFile();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  static void log(String level, String logger, String text, Throwable error) {
    Program program = CURRENT.get();
    if (program == null) return;
    program.out.print(LoggingServer.entry(level, logger, text, error));
  }

  static void exit(int status, String text) {
    CURRENT.get().end();
    while (true) LockSupport.park();
  }

  public static void main(String[] unused) throws IOException {
    StaticLoggerBinder.sink = Programs::log;
    Exit.setExitProcedure(Programs::exit);
    Exit.setHaltProcedure(Programs::exit);
    Exit.setShutdownHookAdder((name, hook) -> CURRENT.get().shutdownHook = hook);
    PrintStream console =
        new PrintStream(
            new OutputStream() {
              @Override
              public void write(int b) {
                if (CURRENT.get() != null) CURRENT.get().out.write(b);
              }
            });
    System.setOut(console);
    System.setErr(console);

    Map<String, Program> programs = new HashMap<>();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] fields = line.split("\t");
      if (fields.length == 1) {
        new Thread(programs.get(line)::terminate).start();
        continue;
      }
      Program program = new Program(fields[0]);
      programs.put(fields[0], program);
      String[] args = Arrays.copyOfRange(fields, 2, fields.length);
      new Thread(() -> program.run(fields[1], args)).start();
    }
    Runtime.getRuntime().halt(0);
  }
}
