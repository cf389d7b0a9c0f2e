package org.acme;

import java.io.FileInputStream;
import java.math.BigDecimal;
import java.net.ConnectException;
import java.nio.file.NoSuchFileException;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.dubbo.rpc.RpcContext;

/** Each text that a gateway's caller must not read contains {@code PRIVATE}. */
public class OrdersImpl implements Orders {
  private final List<String> calls = new ArrayList<>();

  public String list() {
    return record("list()");
  }

  public String list(Map<String, String> filter) {
    return record("list(" + filter + ")");
  }

  public String find(int id) {
    return record("find(" + id + ")");
  }

  public BigDecimal place(BigDecimal price) {
    record("place(" + price + ")");
    RpcContext reply = RpcContext.getServerContext();
    reply.setAttachment("receipt", "r-1");
    reply.setAttachment("shard", "PRIVATE-3");
    reply.setAttachment("warehouse", "\u5317\u4eac"); // Beijing
    reply.setAttachment("access-control-allow-origin", "*");
    return price;
  }

  public List<State> states() {
    return new ArrayList<>(List.of(State.values()));
  }

  public void failDeclared(String kind) throws Exception {
    fail(kind);
  }

  public void fail(String kind) throws Exception {
    if (kind.equals("answer")) throw new Exception("Sold out");
    if (kind.equals("file")) new FileInputStream("/PRIVATE/key.pem").close();
    if (kind.equals("nio")) throw new NoSuchFileException("/PRIVATE/key.pem", null, "PRIVATE is not mounted");
    if (kind.equals("network")) throw new ConnectException("PRIVATE refused the connection");
    // Dubbo reduces an unchecked exception from another jar to a RuntimeException, whose text has the stack trace.
    if (kind.equals("library")) throw new io.netty.channel.ChannelException("PRIVATE is closed");
    try {
      // No driver has this scheme, so the JDK fails with the address before it connects.
      DriverManager.getConnection("jdbc:none://PRIVATE/orders");
    } catch (SQLException cause) {
      if (kind.equals("wrapped")) throw new Exception(cause);
      if (kind.equals("unchecked")) throw new RuntimeException(cause);
      if (kind.equals("illegal state")) throw new IllegalStateException(cause);
      if (kind.equals("quoted")) throw new Exception("Cannot order: " + cause.getMessage(), cause);
      if (kind.equals("answer with a cause")) throw new Exception("Sold out", cause);
      throw cause;
    }
  }

  public synchronized List<String> takeCalls() {
    List<String> taken = new ArrayList<>(calls);
    calls.clear();
    return taken;
  }

  private synchronized String record(String call) {
    String text = call + " as " + RpcContext.getContext().getAttachment("user");
    calls.add(text);
    return text;
  }
}
