package org.acme;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.acme.shop.Shop;
import org.acme.shop.ShopImpl;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.MethodConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.SslConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.rpc.RpcContext;
import org.apache.dubbo.rpc.RpcException;
import org.apache.dubbo.rpc.service.EchoService;

/**
 * A provider and a consumer, as their users write them. Each line of the input is a command:
 *
 * <ul>
 *   <li>{@code provide PROTOCOL PORT [REGISTRY [VERSION GROUP]]} serves {@link UserService}; separate several protocols and ports with commas
 *   <li>{@code call URL} calls all of its methods, and prints what comes back
 *   <li>{@code provide-shop PROTOCOL PORT} and {@code call-shop URL} do the same for {@link Shop}
 *   <li>{@code provide-catalog PROTOCOL PORT} and {@code call-catalog URL} do the same for {@link Catalog}
 *   <li>{@code provide-orders PROTOCOL PORT} serves {@link Orders}
 *   <li>{@code find REGISTRY [VERSION GROUP]} calls one method, as soon as there is a provider
 *   <li>{@code load REGISTRY} calls without pause and without retries, until {@code stop} prints how these calls have ended
 *   <li>{@code provide-canary REGISTRY}, {@code trace REGISTRY PROTOCOL [TAG [force]]} and {@code generic URL}: see {@link Canary}
 * </ul>
 *
 * Each answer ends with the line {@code .}
 */
public class Peer {
  /** Services that were found, by the words of the command. */
  private static final Map<String, UserService> found = new HashMap<>();

  private static final Map<String, RegistryConfig> registries = new HashMap<>();

  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    DubboBootstrap bootstrap = DubboBootstrap.getInstance();
    ApplicationConfig application = new ApplicationConfig("java-peer");
    application.setQosEnable(false);
    bootstrap.application(application);
    if (Boolean.getBoolean("dubbo.protocol.ssl-enabled")) bootstrap.ssl(new SslConfig());
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      try {
        if (words[0].equals("provide")) provide(bootstrap, words, UserService.class, new UserServiceImpl());
        else if (words[0].equals("call")) callAll(refer(bootstrap, words[1], words));
        else if (words[0].equals("provide-shop")) provide(bootstrap, words, Shop.class, new ShopImpl());
        else if (words[0].equals("call-shop")) ShopImpl.callAll(referShop(bootstrap, words[1]));
        else if (words[0].equals("provide-catalog")) provide(bootstrap, words, Catalog.class, new GuavaCatalog());
        else if (words[0].equals("call-catalog")) GuavaCatalog.call(bootstrap, words[1]);
        else if (words[0].equals("provide-orders")) provide(bootstrap, words, Orders.class, new OrdersImpl());
        else if (words[0].equals("find")) callOne(bootstrap, words);
        else if (words[0].equals("load")) load(refer(bootstrap, null, words));
        else if (words[0].equals("provide-canary")) Canary.provide(bootstrap, registry(bootstrap, words[1]));
        else if (words[0].equals("trace")) Canary.trace(bootstrap, registry(bootstrap, words[1]), words);
        else if (words[0].equals("generic")) Canary.callGenerically(bootstrap, words[1]);
        else if (words[0].equals("stop")) stop();
        else print("unknown command", () -> words[0]);
      } catch (Throwable error) {
        error.printStackTrace();
        System.out.println("failed: " + error);
      }
      System.out.println(".");
    }
    Runtime.getRuntime().halt(0); // Dubbo would wait for its threads
  }

  private static <T> void provide(DubboBootstrap bootstrap, String[] words, Class<T> type, T implementation) {
    String[] names = words[1].split(",");
    String[] ports = words[2].split(",");
    List<ProtocolConfig> protocols = new ArrayList<>();
    for (int i = 0; i < names.length; i++) protocols.add(new ProtocolConfig(names[i], Integer.parseInt(ports[i])));
    // Dubbo serves version 1 of its metadata service on the application's first protocol, in the hash order of their ids.
    // With the ids of `dubbo.protocols.dubbo` and `dubbo.protocols.tri`, that is dubbo://.
    if (protocols.size() > 1) {
      for (ProtocolConfig protocol : protocols) protocol.setId(protocol.getName());
      bootstrap.protocols(protocols);
    }
    ServiceConfig<T> service = new ServiceConfig<>();
    service.setInterface(type);
    service.setRef(implementation);
    service.setProtocols(protocols);
    service.setRegistry(registry(bootstrap, words.length > 3 ? words[3] : RegistryConfig.NO_AVAILABLE));
    if (words.length > 5) {
      service.setVersion(words[4]);
      service.setGroup(words[5]);
    }
    bootstrap.service(service);
    service.export();
  }

  /** The registry of the whole application, as most programs have it: Dubbo 3 writes metadata only there. */
  private static RegistryConfig registry(DubboBootstrap bootstrap, String address) {
    return registries.computeIfAbsent(address, key -> {
      RegistryConfig registry = new RegistryConfig(address);
      if (!address.equals(RegistryConfig.NO_AVAILABLE)) bootstrap.registry(registry);
      return registry;
    });
  }

  private static UserService refer(DubboBootstrap bootstrap, String url, String[] words) {
    ReferenceConfig<UserService> reference = new ReferenceConfig<>();
    reference.setInterface(UserService.class);
    reference.setUrl(url);
    if (url == null) reference.setRegistry(registry(bootstrap, words[1]));
    if (words.length > 3) {
      reference.setVersion(words[2]);
      reference.setGroup(words[3]);
    }
    reference.setTimeout(5_000);
    reference.setCheck(false);
    if (words[0].equals("load")) reference.setRetries(0);
    MethodConfig log = new MethodConfig();
    log.setName("log");
    log.setReturn(false);
    MethodConfig sleep = new MethodConfig();
    sleep.setName("sleep");
    sleep.setTimeout(300);
    sleep.setRetries(0);
    reference.setMethods(List.of(log, sleep));
    bootstrap.reference(reference);
    return reference.get();
  }

  private static Shop referShop(DubboBootstrap bootstrap, String url) {
    if (url.equals("local")) return new ShopImpl();
    ReferenceConfig<Shop> reference = new ReferenceConfig<>();
    reference.setInterface(Shop.class);
    reference.setUrl(url);
    reference.setTimeout(30_000);
    reference.setCheck(false);
    bootstrap.reference(reference);
    return reference.get();
  }

  /** Calls the service that a registry knows, until it is there. */
  private static void callOne(DubboBootstrap bootstrap, String[] words) throws Exception {
    UserService users = found.computeIfAbsent(String.join(" ", words), key -> refer(bootstrap, null, words));
    for (int i = 0; ; i++) {
      try {
        String text = users.describe("found");
        System.out.println(text);
        return;
      } catch (Throwable error) {
        // After a refused connection, the triple client of Dubbo 3.3 waits a minute before it connects again.
        if (i == 500) throw error;
        Thread.sleep(200);
      }
    }
  }

  private static final AtomicInteger answered = new AtomicInteger();
  private static final AtomicInteger timedOut = new AtomicInteger();
  private static volatile boolean isLoading = true;

  private static void load(UserService users) {
    for (int i = 0; i < 8; i++) new Thread(() -> {
      while (isLoading) {
        try {
          users.describe(7);
          answered.incrementAndGet();
        } catch (RpcException error) {
          if (error.isTimeout()) timedOut.incrementAndGet();
        }
      }
    }).start();
  }

  private static void stop() {
    isLoading = false;
    System.out.println((answered.get() > 100 ? "many" : answered.get()) + " answered, " + timedOut.get() + " without an answer");
  }

  /** A call whose result is printed. */
  public interface Call {
    Object run() throws Throwable;
  }

  private static void callAll(UserService users) {
    print("findUser", () -> users.findUser(7, "eu"));
    print("declared", () -> users.findUser(-1, "eu"));
    print("undeclared", () -> users.findUser(0, "eu"));
    print("echo", () -> {
      List<User> list = new ArrayList<>(List.of(UserServiceImpl.user(1, "Bo"), UserServiceImpl.user(2, "Cy")));
      list.get(0).getFriends().add(list.get(1));
      List<User> back = users.echo(list);
      return back.get(0).getFriends().get(0).getStatus() + " " + back;
    });
    print("statuses", () -> {
      for (Status status : users.statuses()) status.name(); // fails if these are texts
      return new java.util.TreeSet<>(users.statuses());
    });
    print("touch", () -> {
      users.touch();
      return "touched";
    });
    print("log", () -> {
      users.log("one-way");
      Thread.sleep(300);
      return users.attachment("logged");
    });
    print("overloads", () -> users.describe(7) + ", " + users.describe("seven"));
    print("attachment", () -> {
      RpcContext.getContext().setAttachment("tenantId", "acme");
      String tenant = users.attachment("tenantId");
      return tenant + " " + RpcContext.getServerContext().getAttachment("Served-By");
    });
    print("timeout", () -> users.sleep(2_000));
    print("$echo", () -> ((EchoService) users).$echo("here"));
  }

  public static void print(String name, Call call) {
    try {
      System.out.println(name + ": " + call.run());
    } catch (UserNotFoundException error) {
      System.out.println(name + ": UserNotFoundException " + error.getId() + " " + error.getMessage());
    } catch (Throwable error) {
      System.out.println(name + ": " + error.getClass().getSimpleName() + " " + error.getMessage());
    }
  }
}
