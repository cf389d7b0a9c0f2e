package org.acme;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** Declares the JDK's collections. {@link GuavaCatalog} fills them with Guava's, of the given kind. */
public interface Catalog {
  List<String> list(String kind);

  Set<String> set(String kind);

  Map<String, String> map(String kind);

  String store(List<String> list, Set<String> set, Map<String, String> map);
}
