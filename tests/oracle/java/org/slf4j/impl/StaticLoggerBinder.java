package org.slf4j.impl;

import java.lang.reflect.Proxy;
import org.slf4j.*;
import org.slf4j.helpers.*;

/** What Kafka logs while the oracle runs it goes to `sink`, or nowhere. */
public class StaticLoggerBinder implements org.slf4j.spi.LoggerFactoryBinder {
  public interface Sink {
    void line(String level, String logger, String text, Throwable error);
  }

  public static String REQUESTED_API_VERSION = "1.6.99";
  public static volatile Sink sink;
  private static final StaticLoggerBinder ONE = new StaticLoggerBinder();

  public static StaticLoggerBinder getSingleton() {
    return ONE;
  }

  public ILoggerFactory getLoggerFactory() {
    return StaticLoggerBinder::logger;
  }

  public String getLoggerFactoryClassStr() {
    return "oracle";
  }

  private static Logger logger(String name) {
    return (Logger)
        Proxy.newProxyInstance(
            Logger.class.getClassLoader(),
            new Class<?>[] {Logger.class},
            (self, m, a) -> {
              String what = m.getName();
              if (what.equals("getName") || what.equals("toString")) return name;
              if (what.equals("hashCode")) return name.hashCode();
              if (what.equals("equals")) return self == a[0];
              if (what.startsWith("is"))
                return sink != null && !what.startsWith("isDebug") && !what.startsWith("isTrace");
              if (sink == null || what.equals("debug") || what.equals("trace")) return null;
              int i = a[0] instanceof Marker ? 1 : 0;
              Object[] rest =
                  a.length == i + 1
                      ? new Object[0]
                      : a.length == i + 2 && a[i + 1] instanceof Object[]
                          ? (Object[]) a[i + 1]
                          : java.util.Arrays.copyOfRange(a, i + 1, a.length);
              FormattingTuple t = MessageFormatter.arrayFormat((String) a[i], rest);
              sink.line(what, name, String.valueOf(t.getMessage()), t.getThrowable());
              return null;
            });
  }
}
