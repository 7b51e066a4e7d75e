package kraftlens.oracle;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.ThreadGroupReference;
import com.sun.jdi.VirtualMachine;

/** Suspends threads of this JVM, which only a debugger may do. `run drill` starts its agent. */
final class Debugger {
  private Debugger() {}

  private static VirtualMachine self;

  static void suspend(ThreadGroup group) throws Exception {
    find(group).suspend();
  }

  static void resume(ThreadGroup group) throws Exception {
    find(group).resume();
  }

  private static synchronized ThreadGroupReference find(ThreadGroup group) throws Exception {
    if (self == null) self = attach();
    return self.allThreads().stream()
        .map(thread -> thread.threadGroup())
        .filter(it -> it != null && it.name().equals(group.getName()))
        .findFirst()
        .orElseThrow();
  }

  private static VirtualMachine attach() throws Exception {
    var connector =
        Bootstrap.virtualMachineManager().attachingConnectors().stream()
            .filter(it -> it.name().equals("com.sun.jdi.SocketAttach"))
            .findFirst()
            .orElseThrow();
    var arguments = connector.defaultArguments();
    arguments.get("hostname").setValue("127.0.0.1");
    arguments.get("port").setValue(System.getProperty("debugger.port"));
    return connector.attach(arguments);
  }
}
