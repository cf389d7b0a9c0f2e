import { fieldIn, prefix } from "../remote/entry-metadata.ts";
import type { NacosInstance } from "./naming.ts";

/*
 * Every button of the Nacos console saves all of an instance's metadata, by address. The saved values override later
 * registrations, even those of a new process, and only keys that were not saved get through. So each registration also
 * has a copy of its metadata under a new key, `pipit-rev-REVISION`, and readers use the newest copy.
 *
 * A copy is a JSON array of the user's metadata and then the values of `fields`. It is compact because saved copies
 * accumulate, and count against Nacos's limit.
 */
const revisionKey = /^pipit-rev-([\da-z]+)$/;
/** Part of the stored format: add new fields at the end. */
const fields = ["id", "service", "generation", "owner", "protocols", "tag", "zone", "version", "weight", "draining"];

/** The default limit of Nacos 2.3 and newer on the keys and values of an instance's metadata, in characters. */
export const maxMetadataChars = 1_024;

type Metadata = NacosInstance["metadata"];

/** An instance with its current metadata, and the revision of that. */
export interface RevisedInstance {
  readonly revision: number;
  readonly instance: NacosInstance;
}

interface Copy {
  readonly revision: number;
  readonly metadata: Metadata;
}

/**
 * Adds a copy of the metadata to it. Returns undefined if the result would exceed {@link maxMetadataChars}.
 *
 * @param revision an integer that grows with each registration at the address, also across restarts
 */
export function withRevision(metadata: Metadata, revision: number): Metadata | undefined {
  const values = fields.map((name) => fieldIn(metadata, name) ?? "");
  while (values.at(-1) === "") values.pop();
  const copy = JSON.stringify([userKeys(metadata), ...values]);
  const result = { ...metadata, [`${prefix}rev-${revision.toString(36)}`]: copy };
  return Object.entries(result).flat().join("").length <= maxMetadataChars ? result : undefined;
}

/**
 * Replaces outdated values that the console has saved with the registered ones. Values that an operator has edited stay.
 *
 * Services with the same name and address get each other's saved copies. The copies of `service` are then preferred.
 */
export function withCurrentMetadata(instance: NacosInstance, service: string): RevisedInstance {
  const copies = copiesIn(instance.metadata ?? {});
  const ofProcess = copies.filter(({ metadata }) => hasSameOwner(metadata, copies[0]?.metadata));
  const current = ofProcess.find(({ metadata }) => fieldIn(metadata, "service") === service) ?? copies[0];
  if (current === undefined) return { revision: 0, instance };
  const metadata = merge(instance.metadata, current.metadata, copies);
  return { revision: current.revision, instance: { ...instance, metadata } };
}

/** Sorts instances so that, of those that share saved copies, the one with the newest copy comes first. */
export function newestFirst(revised: RevisedInstance[]): NacosInstance[] {
  return revised.sort((a, b) => b.revision - a.revision).map(({ instance }) => instance);
}

function merge(listed: Metadata, current: Metadata, copies: readonly Copy[]): Metadata {
  // The console has saved a registration without a copy, so its values cannot be told from edits.
  if (!copies.some(({ metadata }) => hasSameOwner(metadata, listed))) return { ...userKeys(listed), ...current };
  // A value that no copy has is an operator's, or comes from a later registration without a copy.
  const edits = Object.entries(listed).filter(([key, value]) =>
    copies.every(({ metadata }) => metadata[key] !== value),
  );
  return { ...current, ...Object.fromEntries(edits) };
}

/** The well-formed copies in an instance's metadata, newest first. */
function copiesIn(listed: Metadata): Copy[] {
  const copies = Object.entries(listed).flatMap(([key, text]) => {
    const revision = revisionKey.exec(key)?.[1];
    if (revision === undefined) return [];
    const metadata = parseCopy(text);
    return metadata === undefined ? [] : { revision: Number.parseInt(revision, 36), metadata };
  });
  return copies.sort((a, b) => b.revision - a.revision);
}

function parseCopy(text: string): Metadata | undefined {
  try {
    const [user, ...values] = JSON.parse(text) as [Metadata, ...unknown[]];
    const own = fields.flatMap((name, index) => (values[index] ? [[prefix + name, values[index]] as const] : []));
    const metadata = { ...user, ...Object.fromEntries(own) };
    const isValid = typeof user === "object" && Object.values(metadata).every((value) => typeof value === "string");
    return isValid && `${prefix}owner` in metadata ? (metadata as Metadata) : undefined;
  } catch {
    return undefined;
  }
}

function hasSameOwner(a: Metadata, b: Metadata | undefined): boolean {
  return fieldIn(a, "owner") === fieldIn(b, "owner");
}

function userKeys(metadata: Metadata): Metadata {
  return Object.fromEntries(Object.entries(metadata).filter(([key]) => !key.startsWith(prefix)));
}
