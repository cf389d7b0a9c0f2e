import type { Instance } from "@pipit/core";
import { createInstance } from "@pipit/registry/internal";
import { RegistryRefusal, type RemoteEntry } from "./driver.ts";

/*
 * Consul and Nacos have their own records of instances, with an address, a weight and a map of strings. An instance's
 * metadata is stored in that map as it is, where other frameworks can read it. Pipit's other fields get a prefix.
 */
export const prefix = "pipit-";

type MetadataMap = Readonly<Record<string, string>> | null | undefined;

/**
 * Returns the map of strings for an entry. Fields with default values are omitted.
 *
 * @param weight the weight, if the server's record cannot hold it exactly
 * @throws RegistryRefusal if a metadata key has the reserved prefix
 */
export function encodeMetadata({ instance, draining, owner }: RemoteEntry, weight?: number): Record<string, string> {
  const { id, service, generation, protocols, tag, zone, version, metadata } = instance;
  const reserved = Object.keys(metadata).find((key) => key.startsWith(prefix));
  if (reserved !== undefined) throw new RegistryRefusal(`The metadata key "${reserved}" has a reserved prefix`);
  const fields = { id, service, generation, owner, protocols, tag, zone, version, weight, draining };
  const own = Object.entries(fields).flatMap(([name, value]) =>
    value === undefined || value === "" || value === false ? [] : [[prefix + name, String(value)] as const],
  );
  return { ...metadata, ...Object.fromEntries(own) };
}

/** Reads one of Pipit's own fields from a record's map. Undefined if another framework registered the record. */
export function fieldIn(map: MetadataMap, name: string): string | undefined {
  return map?.[prefix + name];
}

/**
 * Selects the records for a service. If `names` gives several services one name, a server has a record for each of
 * them, and only the record of `service` says whether that service is serving.
 */
export function recordsFor<R>(service: string, records: readonly R[], mapOf: (record: R) => MetadataMap): R[] {
  const isOwn = (record: R): boolean => fieldIn(mapOf(record), "service") === service;
  const idOf = (record: R): string | undefined => fieldIn(mapOf(record), "id");
  const ids = new Set(records.filter(isOwn).map(idOf));
  return records.filter((record) => isOwn(record) || !ids.has(idOf(record)));
}

/**
 * Builds an entry from a server's record, whichever framework registered it.
 *
 * @param record its id and weight apply unless the map has Pipit's own
 * @throws TypeError or RangeError if a field is invalid
 */
export function decodeMetadata(
  record: Pick<Instance, "id" | "service" | "host" | "port" | "weight">,
  map: MetadataMap,
): RemoteEntry {
  const field = (name: string): string | undefined => fieldIn(map, name);
  const instance = createInstance({
    ...record,
    id: field("id") ?? record.id,
    // Some frameworks register an IPv6 address as it is written in a URL.
    host: record.host.replace(/^\[(.*)\]$/, "$1"),
    generation: Number(field("generation") ?? 0),
    weight: Number(field("weight") ?? record.weight),
    protocols: field("protocols")?.split(","),
    tag: field("tag"),
    zone: field("zone"),
    version: field("version"),
    metadata: Object.fromEntries(Object.entries(map ?? {}).filter(([key]) => !key.startsWith(prefix))),
  });
  return { instance, draining: field("draining") === "true", owner: field("owner") ?? "" };
}
