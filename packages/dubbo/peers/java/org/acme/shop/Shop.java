package org.acme.shop;

import java.io.Serializable;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.*;
import java.util.*;
import java.util.concurrent.CompletableFuture;

/** The interface from which tests generate a contract. The {@code Newer} classes are left out of its jar. */
public interface Shop extends Repository<Shop.Order, Long> {
  Result<Page<Order>> search(Query query) throws ShopException;

  String describe(long number);

  String describe(String text);

  String describe(int[] numbers, List<? extends Payment> payments);

  CompletableFuture<Result<String[]>> tags(Result<String[]> given);

  /** An order with all that Java may send: nulls, extreme numbers, subclasses and untyped values. */
  Order sample();

  /** Lists the values of an order with their classes. */
  String inspect(Order order);

  Object same(Object value);

  /** Lists the values of a filter, or of {@code new Filter()} for null. */
  String inspectFilter(Filter filter);

  Filter clearSort(Filter filter, Computed unused);

  Point mirror(Point point);

  void then();

  static void notRemote() {}

  enum State { OPEN, PAID { }, NEWER_STATE }

  record Point(long x, int y, String label) implements Serializable {}

  class Entity<ID> implements Serializable {
    static int count;
    transient String cache;
    ID id;
    String owner;
  }

  class Order extends Entity<Long> {
    String owner;
    State state;
    long big;
    boolean isPaid;
    char letter;
    Float ratio; // Dubbo 3.3.5 corrupts primitive float fields, whoever sends them
    Short small;
    Byte tiny;
    String URL;
    BigDecimal price;
    BigInteger serial;
    Date created;
    java.sql.Timestamp stamp;
    LocalDateTime due;
    Duration wait;
    DayOfWeek day;
    UUID key;
    byte[] image;
    long[][] grid;
    Set<State> history;
    EnumSet<State> allowed;
    Map<String, Object> extra;
    Map<Long, List<Order>> related;
    List<Payment> payments;
    List<Short> sizes;
    Order parent;
    Object anything;
  }

  class NewerOrder extends Order {
    List<Object> added;
  }

  abstract class Payment implements Serializable {
    int cents;
  }

  class Card extends Payment {
    String number;
  }

  class NewerPayment extends Payment {
    long wallet;
  }

  class Query implements Serializable {
    String text;
    int limit;
  }

  abstract class Paging implements Serializable {
    static final Integer DEFAULT_OFFSET = 5;
    int page = 1;
    int pageSize = 20;
    Integer offset = DEFAULT_OFFSET;
    long cursor;
    String region;

    Paging(long cursor, String region) {
      this.cursor = cursor;
      this.region = region;
    }

    void setPage(int page) {
      this.page = page;
    }
  }

  /** Has field initializers, which Dubbo 3.3 does not run. */
  class Filter extends Paging {
    String sort = "id";
    String prefix = "";
    boolean isExact = true;
    Boolean isActive = Boolean.TRUE;
    Boolean isDeleted = false;
    char separator = ',';
    Short small = -300;
    int zero = 0;
    Integer boxedZero = 0;
    int large = 100_000;
    long max = Long.MAX_VALUE;
    Long min = 1L;
    double weight = 0.25;
    Double bound = Double.POSITIVE_INFINITY;
    Float ratio = 0.1f;
    State state = State.PAID;
    DayOfWeek day = DayOfWeek.FRIDAY;
    BigDecimal price = BigDecimal.TEN;
    List<String> tags = new ArrayList<>();
    Set<Long> ids = new HashSet<>();
    Map<String, String> labels = new HashMap<>(4);
    int retries = defaultRetries(); // as Lombok's @Builder.Default

    Filter() {
      super(7, "eu");
      setPage(2);
      pageSize = 50;
    }

    private static int defaultRetries() {
      return 3;
    }
  }

  /** Only {@code kept} has an initializer that can be read. */
  class Computed implements Serializable {
    Date created = new Date();
    int sum = Entity.count + 1;
    int[] steps = {1, 2};
    Map<String, String> sorted = new TreeMap<>();
    List<String> filled = new ArrayList<>();
    int kept = 4;
    int chosen = Entity.count > 0 ? 1 : 2;
    int switched;
    String given;

    Computed(String given) {
      this.given = Objects.requireNonNull(given).trim();
      filled.add("a");
      switch (sum) {
        case 1, 2, 3 -> switched = 1;
        default -> switched = 2;
      }
    }
  }

  class Page<T> implements Serializable {
    List<T> items;
    long total;
  }

  class Result<T> implements Serializable {
    T data;
  }

  class ShopException extends Exception {
    int code;

    ShopException(String message) {
      super(message);
    }
  }

  /** In no {@code throws} clause, but given to {@code pipit generate}. */
  class NoCreditException extends RuntimeException {
    int code = 400123;
    BigDecimal balance;

    NoCreditException(BigDecimal balance) {
      super("No credit");
      this.balance = balance;
    }
  }

  /** Unknown to the contract. */
  class QuotaException extends RuntimeException {
    int code = 429001;
    long limit = 5;
    State state = State.PAID;
    Query query = new Query();

    QuotaException() {
      super("Over quota");
    }
  }

  class ClosedException extends ShopException {
    String until;

    ClosedException() {
      super("Closed");
    }
  }
}
