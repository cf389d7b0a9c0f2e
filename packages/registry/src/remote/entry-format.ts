import type { Instance } from "@pipit/core";
import { createInstance } from "../instances/instance.ts";
import { RegistryRefusal, type RemoteEntry } from "./driver.ts";

/** Longest text of an entry. ZooKeeper drops the connection at a megabyte, and everybody who watches the service reads it. */
const maxEntryChars = 65_536;

/**
 * An entry as JSON: the fields of the instance, `draining` and `owner`. Readers ignore fields that they do not know.
 *
 * @throws RegistryRefusal if it is too long
 */
export function encodeEntry({ instance, draining, owner }: RemoteEntry): string {
  const text = JSON.stringify({ ...instance, draining, owner });
  if (text.length <= maxEntryChars) return text;
  throw new RegistryRefusal(
    `The entry of "${instance.id}" has ${text.length} characters, the limit is ${maxEntryChars}: shorten its metadata`,
  );
}

/** Reads what {@link encodeEntry} has written. @throws SyntaxError, TypeError or RangeError if it is something else */
export function decodeEntry(text: string, service: string): RemoteEntry {
  const fields = JSON.parse(text) as Instance & Partial<Omit<RemoteEntry, "instance">>;
  if (typeof fields !== "object" || fields === null) throw new TypeError("Expected a JSON object");
  return {
    instance: createInstance({ ...fields, service }, 0),
    draining: fields.draining === true,
    owner: typeof fields.owner === "string" ? fields.owner : "",
  };
}

/** The name of an entry among those of its service. Processes that restart with the same id do not overwrite each other's entries. */
export function entryName({ instance }: RemoteEntry): string {
  return `${pathPart(instance.id)}:${instance.generation}`;
}

/** Text as one part of a path: without slashes, control characters, and names such as `..` that mean something else. */
export function pathPart(text: string): string {
  return encodeURIComponent(text).replace(/^\.+$/, (dots) => "%2E".repeat(dots.length));
}
