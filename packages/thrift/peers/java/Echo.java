import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.TException;
import org.apache.thrift.TMultiplexedProcessor;
import org.apache.thrift.TProcessor;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TCompactProtocol;
import org.apache.thrift.protocol.TMultiplexedProtocol;
import org.apache.thrift.protocol.TProtocol;
import org.apache.thrift.protocol.TProtocolFactory;
import org.apache.thrift.server.TThreadPoolServer;
import org.apache.thrift.transport.TServerSocket;
import org.apache.thrift.transport.TSocket;
import org.apache.thrift.transport.TTransport;
import org.apache.thrift.transport.TTransportFactory;
import org.apache.thrift.transport.layered.TFramedTransport;
import peer.Everything;
import peer.Pair;
import peer.Refused;
import peer.WithUuids;

/** Serves and calls everything.thrift with Apache Thrift, over each protocol: "server", or "client PORT". */
public final class Echo {
  private record Style(TTransportFactory transports, TProtocolFactory protocols) {}

  private static final Map<String, Style> STYLES = new LinkedHashMap<>();

  static {
    STYLES.put("binary", new Style(new TFramedTransport.Factory(), new TBinaryProtocol.Factory()));
    STYLES.put("compact", new Style(new TFramedTransport.Factory(), new TCompactProtocol.Factory()));
    STYLES.put("buffered", new Style(new TTransportFactory(), new TBinaryProtocol.Factory()));
    STYLES.put("multiplexed", new Style(new TFramedTransport.Factory(), new TCompactProtocol.Factory()));
  }

  private static String describe(Everything value, boolean loud) {
    long flags = value.getFlags().values().stream().flatMap(List::stream).filter(flag -> flag).count();
    String choice = value.getChoice().getSetField().getFieldName();
    String text = String.join("|", value.getText(), "" + value.getMedium(), "" + value.getNumbers().size(), "" + flags,
        value.getNote(), "" + value.getLimit(), choice);
    return loud ? text.toUpperCase() : text;
  }

  static final class Handler implements WithUuids.Iface {
    private final List<String> texts = new ArrayList<>();

    public void ping() {}

    public Everything echo(Everything value) throws Refused {
      if (value.getText().equals("refuse")) throw new Refused("Not this", 7);
      return value;
    }

    public Everything sample() {
      return new Everything();
    }

    public String describe(Everything value, boolean loud) {
      return Echo.describe(value, loud);
    }

    public synchronized void note(String text) {
      texts.add(text);
    }

    public synchronized List<String> notes() {
      return texts;
    }

    public void fail() {
      throw new IllegalStateException("secret");
    }

    public Pair turn(UUID first, UUID second) {
      return new Pair(second, first);
    }

    public Map<UUID, List<UUID>> swap(UUID first, UUID second) {
      return Map.of(second, List.of(first, second));
    }
  }

  private static void serve() throws Exception {
    List<String> ports = new ArrayList<>();
    for (Map.Entry<String, Style> entry : STYLES.entrySet()) {
      TProcessor processor = new WithUuids.Processor<>(new Handler());
      if (entry.getKey().equals("multiplexed")) {
        TMultiplexedProcessor multiplexed = new TMultiplexedProcessor();
        multiplexed.registerProcessor("WithUuids", processor);
        processor = multiplexed;
      }
      TServerSocket socket = new TServerSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      ports.add("\"" + entry.getKey() + "\":" + socket.getServerSocket().getLocalPort());
      TThreadPoolServer server = new TThreadPoolServer(new TThreadPoolServer.Args(socket).processor(processor)
          .transportFactory(entry.getValue().transports).protocolFactory(entry.getValue().protocols));
      Thread thread = new Thread(server::serve);
      thread.setDaemon(true);
      thread.start();
    }
    System.out.println("{" + String.join(",", ports) + "}");
    while (System.in.read() >= 0) {}
    System.exit(0);
  }

  private static String call(int port, String name, Style style) throws TException {
    TTransport transport = style.transports.getTransport(new TSocket("127.0.0.1", port));
    transport.open();
    TProtocol protocol = style.protocols.getProtocol(transport);
    if (name.equals("multiplexed")) protocol = new TMultiplexedProtocol(protocol, "WithUuids");
    WithUuids.Client client = new WithUuids.Client(protocol);
    client.ping();
    client.note(name);
    Everything value = client.sample();
    boolean same = client.echo(value).equals(value);
    String described = describe(value, true);
    String refused = "null";
    value.setText("refuse");
    try {
      client.echo(value);
    } catch (Refused error) {
      refused = "[\"" + error.getMessage() + "\"," + error.getReason() + "]";
    }
    int failed = -1;
    try {
      client.fail();
    } catch (TApplicationException error) {
      failed = error.getType();
    }
    UUID first = new UUID(0, 1);
    UUID second = new UUID(-1, 5);
    // This library cannot read containers of UUIDs in the binary protocol.
    boolean swapped = client.turn(first, second).equals(new Pair(second, first));
    transport.close();
    return String.format("\"%s\":{\"same\":%b,\"described\":\"%s\",\"refused\":%s,\"failed\":%d,\"swapped\":%b}", name,
        same, described, refused, failed, swapped);
  }

  public static void main(String[] args) throws Exception {
    System.setOut(new java.io.PrintStream(System.out, true, "UTF-8"));
    if (args[0].equals("server")) {
      serve();
      return;
    }
    List<String> results = new ArrayList<>();
    for (Map.Entry<String, Style> entry : STYLES.entrySet()) {
      results.add(call(Integer.parseInt(args[1]), entry.getKey(), entry.getValue()));
    }
    System.out.println("{" + String.join(",", results) + "}");
  }
}
