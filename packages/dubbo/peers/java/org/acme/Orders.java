package org.acme;

import java.io.FileNotFoundException;
import java.math.BigDecimal;
import java.net.ConnectException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** A service that was written for trusted callers, and is now behind a gateway. It reads its user from an attachment. */
public interface Orders {
  enum State { PAID, REFUNDED }

  String list();

  String list(Map<String, String> filter);

  String find(int id);

  /** Sets reply attachments, and returns the price. */
  BigDecimal place(BigDecimal price);

  List<State> states();

  /** Throws the exception that {@code kind} names. */
  void fail(String kind) throws Exception;

  /** Does the same as {@link #fail}, but declares each class. */
  void failDeclared(String kind)
      throws SQLException, FileNotFoundException, NoSuchFileException, ConnectException, RuntimeException, Exception;

  /** Returns the calls of {@code list}, {@code find} and {@code place} since this method was last called. */
  List<String> takeCalls();
}
