import type { Instance } from "@pipit/core";
import { createInstance } from "@pipit/registry/internal";
import { RegistryRefusal, type RemoteEntry } from "./driver.ts";

/** Maximum entry length. Every watcher reads the entry, and ZooKeeper drops the connection at 1 MB. */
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

/**
 * Parses the output of {@link encodeEntry}, for the service under which it was stored.
 * @throws SyntaxError, TypeError or RangeError if it is malformed
 */
export function decodeEntry(text: string, service: string): RemoteEntry {
  const fields = JSON.parse(text) as Instance & Partial<Omit<RemoteEntry, "instance">> & { taggedWeight?: number };
  if (typeof fields !== "object" || fields === null)
    throw new TypeError("Expected a JSON object as the registry entry");
  return {
    // An entry with `taggedWeight` has `weight: 0`.
    instance: createInstance({ ...fields, service, weight: fields.taggedWeight ?? fields.weight }, 0),
    draining: fields.draining === true,
    owner: typeof fields.owner === "string" ? fields.owner : "",
  };
}

/** An entry's name within its service. Includes the generation, so that restarts do not overwrite each other. */
export function entryName({ instance }: RemoteEntry): string {
  return `${pathPart(instance.id)}:${instance.generation}`;
}

/** Escapes text as one path segment, without slashes, control characters or special names such as `..`. */
export function pathPart(text: string): string {
  return encodeURIComponent(text).replace(/^\.+$/, (dots) => "%2E".repeat(dots.length));
}

/** The distinct texts whose {@link pathPart} is among `parts`. Skips parts that another program has written. */
export function fromPathParts(parts: readonly string[]): string[] {
  return [...new Set(parts)].flatMap((part) => {
    try {
      const text = decodeURIComponent(part);
      return text !== "" && pathPart(text) === part ? [text] : [];
    } catch {
      return [];
    }
  });
}
