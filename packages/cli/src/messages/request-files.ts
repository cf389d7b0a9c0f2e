/** The option `--file` of `pipit call`. Only it reads files, so that no message can name one. */
import { basename } from "node:path";
import { setOwn } from "@pipit/codec/internal";
import { readIfThere } from "../shell/node-files.ts";
import { UsageError } from "../support/usage-error.ts";
import { isJsonObject } from "./shapes.ts";

/** A file, and the keys that lead from the request to its field. */
export interface GivenFile {
  readonly keys: readonly string[];
  readonly value: unknown;
}

/**
 * Reads the file of `FIELD=PATH` or `FIELD=PATH;type=MEDIA_TYPE`, as curl's `--form` has it.
 *
 * @param isInferred whether the contract is inferred from a `.proto`, and so has the fields of `PipitFile`
 * @throws UsageError
 */
export function readGivenFile(option: string, isInferred: boolean): GivenFile {
  const [, field, path, type = ""] = /^([^=]*)=(.+?)(?:;type=(.*))?$/s.exec(option) ?? [];
  if (field === undefined || path === undefined) throw new UsageError(`--file takes FIELD=PATH, got "${option}"`);
  const bytes = readIfThere(path) as Uint8Array<ArrayBuffer> | undefined;
  if (bytes === undefined) throw new UsageError(`--file: there is no file ${path}`);
  const name = basename(path);
  return {
    keys: field === "" ? [] : field.split("."),
    value: isInferred
      ? { name, type, content: Buffer.from(bytes).toString("base64") }
      : new File([bytes], name, { type }),
  };
}

/** Returns a parsed message with a file in its field. Creates the objects and lists on the way. @throws UsageError */
export function withFile(json: unknown, { keys, value }: GivenFile): unknown {
  function put(parent: unknown, [key, ...rest]: readonly string[]): unknown {
    if (key === undefined) return value;
    const isIndex = /^\d+$/.test(key);
    const container = parent ?? (isIndex ? [] : {});
    const fits = Array.isArray(container) ? isIndex && Number(key) <= container.length : isJsonObject(container);
    if (!fits) throw new UsageError(`--file ${keys.join(".")}: the message has no place for "${key}"`);
    const members = container as Record<string, unknown>;
    setOwn(members, key, put(Object.hasOwn(members, key) ? members[key] : undefined, rest));
    return container;
  }
  return put(json, keys);
}
