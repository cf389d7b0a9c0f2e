package org.acme.shop;

public interface Repository<T, ID> {
  T get(ID id);

  ID save(T entity);
}
