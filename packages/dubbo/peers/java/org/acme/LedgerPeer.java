package org.acme;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.time.*;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.dubbo.config.ApplicationConfig;
import org.apache.dubbo.config.ProtocolConfig;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.RegistryConfig;
import org.apache.dubbo.config.ServiceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;

/**
 * A provider and a consumer of {@link Ledger}. Each line of the input is a command, whose answer ends with the line {@code .}
 *
 * <ul>
 *   <li>{@code provide PROTOCOL:PORT…} serves it
 *   <li>{@code call URL} calls {@link Replies}, and prints what comes back
 * </ul>
 */
public class LedgerPeer implements Ledger {
  /** A service that Pipit serves. */
  public interface Replies {
    Query query();

    Scores scores();

    Map<String, Object> map();
  }

  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    DubboBootstrap bootstrap = DubboBootstrap.getInstance();
    ApplicationConfig application = new ApplicationConfig("ledger");
    application.setQosEnable(false);
    bootstrap.application(application);
    for (String line; (line = input.readLine()) != null; ) {
      List<String> words = List.of(line.split(" "));
      try {
        if (words.get(0).equals("provide")) provide(bootstrap, words.subList(1, words.size()));
        else call(bootstrap, words.get(1));
      } catch (Throwable error) {
        error.printStackTrace();
        System.out.println("failed: " + error);
      }
      System.out.println(".");
    }
    Runtime.getRuntime().halt(0); // Dubbo would wait for its threads
  }

  private static void provide(DubboBootstrap bootstrap, List<String> addresses) {
    List<ProtocolConfig> protocols = new ArrayList<>();
    for (String address : addresses) {
      String[] parts = address.split(":");
      ProtocolConfig protocol = new ProtocolConfig(parts[0], Integer.parseInt(parts[1]));
      protocol.setId(parts[0]);
      protocols.add(protocol);
    }
    ServiceConfig<Ledger> service = new ServiceConfig<>();
    service.setInterface(Ledger.class);
    service.setRef(new LedgerPeer());
    service.setProtocols(protocols);
    service.setRegistry(new RegistryConfig(RegistryConfig.NO_AVAILABLE));
    bootstrap.protocols(protocols).service(service);
    service.export();
  }

  private static void call(DubboBootstrap bootstrap, String url) {
    ReferenceConfig<Replies> reference = new ReferenceConfig<>();
    reference.setInterface(Replies.class);
    reference.setUrl(url);
    reference.setTimeout(60_000);
    bootstrap.reference(reference);
    Replies replies = reference.get();
    Ledger printer = new LedgerPeer();
    System.out.println(printer.query(replies.query()));
    System.out.println(printer.scores(replies.scores()));
    System.out.println(printer.map(replies.map()));
  }

  /** Prints the entries of a map in its order, with the class of all but strings. */
  private static String print(Object value) {
    if (value == null || value instanceof String) return String.valueOf(value);
    if (!(value instanceof Map<?, ?> map)) return value.getClass().getSimpleName() + " " + value;
    return map.entrySet().stream()
        .map(entry -> print(entry.getKey()) + "=" + print(entry.getValue()))
        .collect(Collectors.joining(", ", "{", "}"));
  }

  public String query(Query query) {
    return query.pageSize + " " + query.sort;
  }

  public String scores(Scores scores) {
    return Arrays.asList(scores.names, scores.counts, scores.levels, scores.grades, scores.ranking, scores.sorted).stream()
        .filter(map -> map != null)
        .map(LedgerPeer::print)
        .collect(Collectors.joining(" "));
  }

  public String map(Map<String, Object> map) {
    return print(map);
  }

  public String tree(TreeMap<String, Object> map) {
    return print(map);
  }

  public String sets(List<Set<String>> sets) {
    return sets.toString();
  }

  public String steps(LinkedHashSet<String> steps) {
    return steps.toString();
  }

  public String numbers(byte a, short b, int c, Integer d, long e, float f, double g, char h, int[] i) {
    return Arrays.deepToString(new Object[] {a, b, c, d, e, f, g, h, i});
  }

  public String decimal(BigDecimal value) {
    return String.valueOf(value);
  }

  public boolean isDecimal(String text) {
    try {
      new BigDecimal(text);
      return true;
    } catch (NumberFormatException error) {
      return false;
    }
  }

  public String instant(Instant value) {
    return String.valueOf(value);
  }

  @Override
  public List<String> printTimes(Times it) {
    Object[] values = {it.instant, it.zoned, it.local, it.day, it.time, it.month, it.birthday, it.duration, it.period};
    List<String> texts = new ArrayList<>();
    for (Object value : values) texts.add(String.valueOf(value));
    return texts;
  }

  @Override
  public Times parseTimes(List<String> texts) {
    Times it = new Times();
    it.instant = Instant.parse(texts.get(0));
    it.zoned = ZonedDateTime.parse(texts.get(1));
    it.local = LocalDateTime.parse(texts.get(2));
    it.day = LocalDate.parse(texts.get(3));
    it.time = LocalTime.parse(texts.get(4));
    it.month = YearMonth.parse(texts.get(5));
    it.birthday = MonthDay.parse(texts.get(6));
    it.duration = Duration.parse(texts.get(7));
    it.period = Period.parse(texts.get(8));
    return it;
  }

  public List<Car> cars() {
    return new ArrayList<>(List.of(new Car()));
  }

  public Point point() {
    return new Point();
  }

  public Bill bill() {
    return new Bill();
  }
}
