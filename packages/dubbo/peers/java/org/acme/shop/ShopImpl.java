package org.acme.shop;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.*;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.acme.Peer;

public class ShopImpl implements Shop {
  public Order get(Long id) {
    if (id == null) return null;
    Order order = new Order();
    order.id = id;
    return order;
  }

  public Long save(Order order) {
    return order.id;
  }

  public Result<Page<Order>> search(Query query) throws ShopException {
    if (query.text == null) {
      ClosedException error = new ClosedException();
      error.code = 7;
      error.until = "Monday";
      throw error;
    }
    Result<Page<Order>> result = new Result<>();
    result.data = new Page<>();
    result.data.items = new ArrayList<>(Arrays.asList(get(1L), null));
    result.data.total = query.limit;
    return result;
  }

  public String inspectFilter(Filter filter) {
    return dump(filter == null ? new Filter() : filter);
  }

  public Filter clearSort(Filter filter, Computed unused) {
    filter.sort = null;
    return filter;
  }

  public String describe(long number) {
    if (number == -1) throw new NoCreditException(new BigDecimal("9.90"));
    if (number == -2) throw new QuotaException();
    return "long " + number;
  }

  public String describe(String text) {
    return "text " + text;
  }

  public String describe(int[] numbers, List<? extends Payment> payments) {
    return dump(numbers) + " " + dump(payments);
  }

  public CompletableFuture<Result<String[]>> tags(Result<String[]> given) {
    Arrays.sort(given.data);
    return CompletableFuture.completedFuture(given);
  }

  public Order sample() {
    NewerOrder order = new NewerOrder();
    order.id = Long.MIN_VALUE;
    order.owner = "Ann";
    order.state = State.NEWER_STATE;
    order.big = Long.MAX_VALUE;
    order.isPaid = true;
    order.letter = 'x';
    order.ratio = 0.1f;
    order.small = -3;
    order.tiny = -4;
    order.URL = "here";
    order.price = new BigDecimal("12.30");
    order.serial = BigInteger.TEN.pow(30);
    order.created = new Date(1_001);
    order.stamp = new java.sql.Timestamp(2_002);
    order.due = LocalDateTime.of(2024, 2, 29, 1, 2, 3, 4);
    order.wait = Duration.ofMillis(1_500);
    order.day = DayOfWeek.FRIDAY;
    order.key = new UUID(1, 2);
    order.image = new byte[] {1, -1};
    order.grid = new long[][] {{1}, null};
    order.history = new HashSet<>(List.of(State.PAID));
    order.allowed = EnumSet.of(State.OPEN);
    Card card = new Card();
    card.number = "42";
    NewerPayment wallet = new NewerPayment();
    wallet.wallet = 5;
    order.payments = new ArrayList<>(Arrays.asList(card, wallet, null));
    List<Object> values = new ArrayList<>(Arrays.asList(1, 2L, 3.0, 4.5, null, order.price, order.serial, order.wait));
    values.addAll(List.of(State.OPEN, card, new String[] {"a"}, order.stamp, order.key, new TreeSet<>(List.of(1, 2))));
    order.extra = new LinkedHashMap<>();
    order.extra.put("values", values);
    order.extra.put("double", 1.0);
    order.extra.put(null, 1L);
    order.related = new TreeMap<>(Map.of(1L, new ArrayList<>(List.of(get(2L)))));
    order.sizes = new ArrayList<>(List.of((short) 1));
    order.parent = get(3L);
    order.anything = 6.0;
    order.added = new ArrayList<>(values);
    return order;
  }

  public String inspect(Order order) {
    return dump(order);
  }

  public Object same(Object value) {
    return value;
  }

  public Point mirror(Point point) {
    return new Point(-point.x(), point.y(), point.label());
  }

  public void then() {}

  private static String dump(Object value) {
    if (value == null) return "null";
    List<String> parts = new ArrayList<>();
    Class<?> type = value.getClass();
    if (value instanceof Map<?, ?> map) map.forEach((key, item) -> parts.add(dump(key) + "=" + dump(item)));
    else if (value instanceof Collection<?> items) items.forEach(item -> parts.add(dump(item)));
    else if (type.isArray()) for (int i = 0; i < Array.getLength(value); i++) parts.add(dump(Array.get(value, i)));
    else if (value instanceof Enum || type.getName().startsWith("java.")) parts.add(value.toString());
    else {
      for (Class<?> owner = type; owner != Object.class; owner = owner.getSuperclass()) {
        for (Field field : owner.getDeclaredFields()) {
          // Hessian cannot tell a hidden field from the field that hides it.
          if (Modifier.isStatic(field.getModifiers()) || owner == Entity.class && field.getName().equals("owner")) continue;
          try {
            parts.add(field.getName() + "=" + dump(field.get(value)));
          } catch (IllegalAccessException error) {
            throw new IllegalStateException(error);
          }
        }
      }
    }
    return type.getSimpleName() + parts;
  }

  /** Calls a provider that behaves as this class does, and prints the results. */
  public static void callAll(Shop shop) {
    Peer.print("inherited", () -> shop.get(Long.MAX_VALUE).id + " " + shop.get(null));
    Peer.print("overloads", () -> shop.describe(7) + ", " + shop.describe(null) + ", " + shop.describe(new int[] {1}, null));
    Peer.print("exception", () -> {
      try {
        return shop.search(new Query());
      } catch (ClosedException error) {
        return error.code + " " + error.until;
      }
    });
    Peer.print("unchecked", () -> {
      try {
        return shop.describe(-1);
      } catch (NoCreditException error) {
        return error.code + " " + error.balance;
      }
    });
    Peer.print("array", () -> {
      Result<String[]> given = new Result<>();
      given.data = new String[] {"b", "a"};
      return String.join(",", shop.tags(given).get().data);
    });
    Peer.print("object", () -> dump(shop.same(5L)));
    Peer.print("void", () -> {
      shop.then();
      return "done";
    });
    Peer.print("inspect", () -> shop.inspect(new ShopImpl().sample()));
  }
}
