package org.acme;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.MethodConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.rpc.RpcContext;
import org.apache.dubbo.rpc.RpcException;
import org.apache.dubbo.rpc.service.GenericService;

/**
 * The Java side of `calls-suite.ts`. Each line of the input is a command, and each answer ends with the line {@code .}
 *
 * <ul>
 *   <li>{@code provide PROTOCOL:PORT...} serves {@link Store}, and {@link Ledger} in the group {@code eu} and version 2.0.0
 *   <li>{@code bank URL ACTION} calls a {@link Bank}, with Dubbo's default retries
 *   <li>{@code ledger URL GROUP VERSION} calls a {@link Ledger}; {@code -} means none
 * </ul>
 */
public class Calls {
  public interface Bank {
    String charge(String amount);

    String reserve(String item) throws ClosedException;

    String clear();

    String clear(String tenant);

    String purge(long userId);

    String purge(int olderThanDays);

    String notifyOwner();

    String hang();

    void audit();

    String whoami();
  }

  public interface Ledger {
    String name();
  }

  /** A service between two Pipit processes. Each {@code bank} is the URL of a {@link Bank}. */
  public interface Store {
    String pay(String bank);

    String payWithKeys(String bank);

    /** Calls the same method of another store twice. */
    String split(String store);

    /** The same by generic calls. */
    String splitGenerically(String store);

    String buy(String bank) throws SoldOutException;

    String attachment(String name);
  }

  public static class ClosedException extends Exception {}

  public static class SoldOutException extends Exception {
    public String item = "tea";
  }

  public static class StoreImpl implements Store {
    public String pay(String bank) {
      return outcome(() -> bank(bank).charge("5")) + ", " + outcome(() -> bank(bank).charge("5"));
    }

    public String payWithKeys(String bank) {
      StringBuilder charges = new StringBuilder();
      for (String key : List.of("first", "second", "first")) {
        RpcContext.getContext().setAttachment("pipit-key", key);
        charges.append(bank(bank).charge("5")).append(";");
      }
      return charges.toString();
    }

    public String split(String store) {
      Store next = reference(Store.class, store).get();
      return outcome(() -> next.split("half")) + ", " + outcome(() -> next.split("half"));
    }

    public String splitGenerically(String store) {
      ReferenceConfig<GenericService> reference = reference(GenericService.class, store);
      reference.setInterface(Store.class.getName());
      reference.setGeneric("true");
      GenericService next = reference.get();
      Peer.Call half = () -> next.$invoke("split", new String[] {"java.lang.String"}, new Object[] {"half"});
      return outcome(half) + ", " + outcome(half);
    }

    public String buy(String bank) throws SoldOutException {
      try {
        return bank(bank).reserve("tea");
      } catch (ClosedException | RpcException closed) {
        throw new SoldOutException();
      }
    }

    public String attachment(String name) {
      Object value = RpcContext.getContext().getObjectAttachments().get(name);
      return value instanceof byte[] ? new String((byte[]) value) : String.valueOf(value);
    }
  }

  private static final DubboBootstrap bootstrap = DubboBootstrap.getInstance();
  private static final Map<String, Bank> banks = new HashMap<>();

  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    ApplicationConfig application = new ApplicationConfig("java-calls");
    application.setQosEnable(false);
    bootstrap.application(application);
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      try {
        if (words[0].equals("provide")) provide(words);
        else if (words[0].equals("bank")) System.out.println(outcome(() -> act(bank(words[1]), words[2])));
        else System.out.println(outcome(() -> ledger(words[1], words[2], words[3]).name()));
      } catch (Throwable error) {
        error.printStackTrace();
        System.out.println("failed: " + error);
      }
      System.out.println(".");
    }
    Runtime.getRuntime().halt(0); // Dubbo would wait for its threads
  }

  private static Object act(Bank bank, String action) {
    switch (action) {
      case "clear":
        return bank.clear();
      case "clear-tenant":
        return bank.clear("acme");
      case "purge-user":
        return bank.purge(30L);
      case "purge-days":
        return bank.purge(30);
      case "notify":
        return bank.notifyOwner();
      case "hang":
        return bank.hang();
      case "audit":
        bank.audit();
        return "sent";
      case "large":
        RpcContext.getContext().setAttachment("hidden-ids", "123456,".repeat(3_000));
        return bank.whoami();
      default:
        return bank.whoami() + " by " + RpcContext.getServerContext().getAttachment("servedBy");
    }
  }

  private static void provide(String[] words) {
    List<ProtocolConfig> protocols = new ArrayList<>();
    for (int i = 1; i < words.length; i++) {
      String[] parts = words[i].split(":");
      protocols.add(new ProtocolConfig(parts[0], Integer.parseInt(parts[1])));
    }
    export(protocols, Store.class, new StoreImpl(), null, null);
    export(protocols, Ledger.class, () -> "served", "eu", "2.0.0");
  }

  private static <T> void export(List<ProtocolConfig> protocols, Class<T> type, T implementation, String group, String version) {
    ServiceConfig<T> service = new ServiceConfig<>();
    service.setInterface(type);
    service.setRef(implementation);
    service.setProtocols(protocols);
    service.setRegistry(new RegistryConfig(RegistryConfig.NO_AVAILABLE));
    service.setGroup(group);
    service.setVersion(version);
    bootstrap.service(service);
    service.export();
  }

  private static synchronized Bank bank(String url) {
    return banks.computeIfAbsent(url, key -> {
      MethodConfig audit = method("audit");
      audit.setReturn(false);
      ReferenceConfig<Bank> reference = reference(Bank.class, url);
      reference.setMethods(List.of(audit, method("hang")));
      return reference.get();
    });
  }

  /** A method with Dubbo's default timeout. */
  private static MethodConfig method(String name) {
    MethodConfig method = new MethodConfig();
    method.setName(name);
    method.setTimeout(1_000);
    return method;
  }

  private static Ledger ledger(String url, String group, String version) {
    ReferenceConfig<Ledger> reference = reference(Ledger.class, url);
    if (!group.equals("-")) reference.setGroup(group);
    if (!version.equals("-")) reference.setVersion(version);
    return reference.get();
  }

  /** Two addresses of one server make Dubbo 2 retry, as it does with a registry. */
  private static <T> ReferenceConfig<T> reference(Class<T> type, String url) {
    ReferenceConfig<T> reference = new ReferenceConfig<>();
    reference.setInterface(type);
    reference.setUrl(url + ";" + url);
    reference.setCluster("failover");
    reference.setTimeout(30_000);
    reference.setCheck(false);
    bootstrap.reference(reference);
    return reference;
  }

  private static String outcome(Peer.Call call) {
    try {
      return String.valueOf(call.run());
    } catch (Throwable error) {
      return "threw " + error.toString().replaceAll("\\s+", " ");
    }
  }
}
