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

  class ClosedException extends ShopException {
    String until;

    ClosedException() {
      super("Closed");
    }
  }
}
