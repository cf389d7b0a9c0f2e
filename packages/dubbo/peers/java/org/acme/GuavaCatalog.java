package org.acme;

import com.google.common.collect.ImmutableBiMap;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.ImmutableSortedMap;
import com.google.common.collect.ImmutableSortedSet;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.dubbo.config.ReferenceConfig;
import org.apache.dubbo.config.bootstrap.DubboBootstrap;
import org.apache.dubbo.rpc.RpcContext;

/** A provider and a consumer that send Guava's immutable collections. */
public class GuavaCatalog implements Catalog {
  public enum Letter { a, b }

  private static final ImmutableMap<String, String> pairs = ImmutableMap.of("a", "1", "b", "2");

  public List<String> list(String kind) {
    switch (kind) {
      case "empty": return ImmutableList.of();
      case "single": return ImmutableList.of("a");
      case "reversed": return ImmutableList.of("b", "a").reverse();
      case "asList": return ImmutableSet.of("a", "b").asList();
      case "values": return ImmutableMap.of(1, "a", 2, "b").values().asList();
      default: return ImmutableList.of("a", "b");
    }
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  public Set<String> set(String kind) {
    switch (kind) {
      case "empty": return ImmutableSet.of();
      case "single": return ImmutableSet.of("a");
      case "sorted": return ImmutableSortedSet.of("b", "a");
      case "keySet": return pairs.keySet();
      case "enum": return (Set) Sets.immutableEnumSet(Letter.a, Letter.b);
      default: return ImmutableSet.of("a", "b");
    }
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  public Map<String, String> map(String kind) {
    switch (kind) {
      case "empty": return ImmutableMap.of();
      case "single": return ImmutableMap.of("a", "1");
      case "sorted": return ImmutableSortedMap.copyOf(pairs);
      case "bi": return ImmutableBiMap.copyOf(pairs);
      case "inverse": return ImmutableBiMap.of("1", "a", "2", "b").inverse();
      case "enum": return (Map) Maps.immutableEnumMap(ImmutableMap.of(Letter.a, "1", Letter.b, "2"));
      default: return pairs;
    }
  }

  public String store(List<String> list, Set<String> set, Map<String, String> map) {
    return list + " " + set + " " + map;
  }

  /** Calls {@link Catalog#store} at `url`, with attachments of three types, and prints the reply. */
  static void call(DubboBootstrap bootstrap, String url) {
    ReferenceConfig<Catalog> reference = new ReferenceConfig<>();
    reference.setInterface(Catalog.class);
    reference.setUrl(url);
    reference.setTimeout(30_000);
    bootstrap.reference(reference);
    Catalog catalog = reference.get();
    RpcContext.getContext().setObjectAttachment("text", "acme");
    RpcContext.getContext().setObjectAttachment("number", 7);
    RpcContext.getContext().setObjectAttachment("object", new HashMap<>(pairs));
    System.out.println(catalog.store(ImmutableList.of("a", "b"), ImmutableSet.of("c", "d"), pairs));
  }
}
