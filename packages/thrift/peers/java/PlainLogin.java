import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.Provider;
import java.security.Security;
import java.util.Map;
import javax.security.auth.callback.CallbackHandler;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import javax.security.sasl.SaslServerFactory;
import org.apache.thrift.server.TThreadPoolServer;
import org.apache.thrift.transport.TSaslServerTransport;
import org.apache.thrift.transport.TServerSocket;
import peer.WithUuids;

/**
 * Serves everything.thrift behind TSaslServerTransport, and prints its port. The JDK has no server side of PLAIN, so
 * this class is the mechanism, as HiveServer2 has its own. Each login is added to the notes.
 */
public final class PlainLogin implements SaslServer, SaslServerFactory {
  private static final Echo.Handler HANDLER = new Echo.Handler();
  private String user;

  public byte[] evaluateResponse(byte[] response) throws SaslException {
    String[] parts = new String(response, StandardCharsets.UTF_8).split("\0");
    HANDLER.note(parts[1]);
    if (!parts[2].equals("sesame")) throw new SaslException("Error validating the login");
    user = parts[1];
    return null;
  }

  public boolean isComplete() { return user != null; }
  public String getAuthorizationID() { return user; }
  public String getMechanismName() { return "PLAIN"; }
  public Object getNegotiatedProperty(String name) { return null; }
  public byte[] wrap(byte[] bytes, int offset, int length) { throw new UnsupportedOperationException(); }
  public byte[] unwrap(byte[] bytes, int offset, int length) { throw new UnsupportedOperationException(); }
  public void dispose() {}
  public String[] getMechanismNames(Map<String, ?> properties) { return new String[] {"PLAIN"}; }

  public SaslServer createSaslServer(String mechanism, String protocol, String host, Map<String, ?> properties,
      CallbackHandler callbacks) {
    return new PlainLogin();
  }

  public static void main(String[] args) throws Exception {
    Provider provider = new Provider("PlainLogin", "1", "SASL PLAIN") {};
    provider.put("SaslServerFactory.PLAIN", "PlainLogin");
    Security.addProvider(provider);
    TServerSocket socket = new TServerSocket(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    TThreadPoolServer server = new TThreadPoolServer(new TThreadPoolServer.Args(socket)
        .processor(new WithUuids.Processor<>(HANDLER))
        .transportFactory(new TSaslServerTransport.Factory("PLAIN", null, null, Map.of(), null)));
    new Thread(server::serve).start();
    System.out.println(socket.getServerSocket().getLocalPort());
    while (System.in.read() >= 0) {}
    System.exit(0);
  }
}
