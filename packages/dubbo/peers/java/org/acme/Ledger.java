package org.acme;

import java.io.Serializable;
import java.math.BigDecimal;
import java.time.*;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** A service whose methods show how Java has received their arguments. */
public interface Ledger {
  class Query implements Serializable {
    public int pageSize;
    public String sort;
  }

  /** A class with collections, whose entries Hessian converts to the declared types. */
  class Scores implements Serializable {
    public Map<String, String> names;
    public Map<String, Integer> counts;
    public Map<Long, Short> levels;
    public Map<Character, String> grades;
    public LinkedHashMap<String, Integer> ranking;
    public TreeMap<String, String> sorted;
  }

  /** A generic call returns `locked` and `vIN` for its fields. */
  class Car implements Serializable {
    private boolean isLocked = true;
    private String VIN = "V1";

    public boolean isLocked() {
      return isLocked;
    }

    public String getVIN() {
      return VIN;
    }
  }

  /** Like a record, which the Hessian of Dubbo 2.7 cannot send, it has no getters. */
  class Point implements Serializable {
    private int x = 7;

    public int x() {
      return x;
    }
  }

  class Bill implements Serializable {
    public BigDecimal discount = BigDecimal.ZERO;
    public BigDecimal tax = BigDecimal.ZERO;
  }

  /** One value of each `java.time` class that Temporal has too. */
  class Times implements Serializable {
    public Instant instant;
    public ZonedDateTime zoned;
    public LocalDateTime local;
    public LocalDate day;
    public LocalTime time;
    public YearMonth month;
    public MonthDay birthday;
    public Duration duration;
    public Period period;
  }

  String query(Query query);

  String scores(Scores scores);

  String map(Map<String, Object> map);

  String tree(TreeMap<String, Object> map);

  String sets(List<Set<String>> sets);

  String steps(LinkedHashSet<String> steps);

  String numbers(byte a, short b, int c, Integer d, long e, float f, double g, char h, int[] i);

  String decimal(BigDecimal value);

  /** Whether `new BigDecimal(text)` succeeds. */
  boolean isDecimal(String text);

  String instant(Instant value);

  /** The text of each field. */
  List<String> printTimes(Times times);

  /** Reverses `printTimes`. */
  Times parseTimes(List<String> texts);

  List<Car> cars();

  Point point();

  Bill bill();
}
