/*
 * Encoders are synchronous, and reading a `File` is not. So a format writes and reads files only within a scope, which
 * supplies their bytes or creates them. Stream items and errors are converted outside of any scope.
 */
import { classNameOf } from "../bytes/codec-error.ts";
import { fail } from "../bytes/fault.ts";

/** The members of a `File`, or of a `Blob`, which has no name. */
export interface FileLike {
  readonly name?: string | undefined;
  readonly type: string;
  readonly size: number;
  arrayBuffer(): Promise<ArrayBuffer>;
}

/** How the files of the current message are encoded and decoded. */
export interface FileScope {
  /** Returns the bytes to write for a file. */
  readonly bytesOf?: (file: FileLike) => Uint8Array;
  /** Returns the value for a decoded file. `bytes` may be a view of a buffer that is reused. */
  readonly create?: (bytes: Uint8Array, name: string | undefined, type: string) => unknown;
}

/** The most files in one message. Even an empty file takes far more memory and time than the bytes that describe it. */
const maxFiles = 100;

let current: FileScope = {};
let refusals = 0;

/** Returns the scope of the running {@link withFileScope}. Outside of one, it has neither function. */
export function fileScope(): FileScope {
  return current;
}

/** Runs `convert(input)` within `scope`. */
export function withFileScope<T, Input>(scope: FileScope, convert: (input: Input) => T, input?: Input): T {
  const outer = current;
  current = scope;
  try {
    return convert(input as Input);
  } finally {
    current = outer;
  }
}

/** Whether a value is a `File` or a `Blob`. */
export function isFile(value: unknown): value is FileLike {
  const kind = classNameOf(value);
  return kind === "File" || kind === "Blob";
}

/** Returns the bytes that an encoder writes for a file. @throws Fault outside of a scope */
export function bytesOfFile(file: FileLike): Uint8Array {
  return current.bytesOf?.(file) ?? refuseFile(file);
}

/** @throws Fault for a file in a message that cannot hold one */
export function refuseFile(file: unknown): never {
  refusals++;
  fail("type", `only a single request or a unary reply can hold a ${classNameOf(file)}`);
}

/** The number of calls of {@link refuseFile} so far. If it has grown during a failed encoding, the message has a file. */
export function refusedFiles(): number {
  return refusals;
}

/** @throws Fault if a message with `count` files has too many */
export function checkFileCount(count: number): void {
  if (count > maxFiles) fail("limit", `expected at most ${maxFiles} files`);
}

/**
 * Returns a scope for copying a message by encoding and decoding it. The copy has the original's files, which are not
 * read, but added to `files`.
 */
export function sharingFiles(files: FileLike[]): FileScope {
  return {
    bytesOf(file) {
      if (!files.includes(file)) checkFileCount(files.push(file));
      return Uint8Array.of(files.indexOf(file));
    },
    create: ([index]) => files[index as number],
  };
}
