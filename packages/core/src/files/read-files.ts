// Tested in files.test.ts and reply-files.test.ts of packages/conformance/test/protocols.
import { fail, type FileLike, type FileScope } from "@pipit/codec/internal";
import { RpcError } from "../errors/rpc-error.ts";

/** The bytes of the files together. */
export function sizeOfFiles(files: readonly FileLike[]): number {
  return files.reduce((sum, file) => sum + file.size, 0);
}

/**
 * Reads the files of a message, and resolves with the scope in which it can be encoded. Rejects with an `RpcError`:
 * `invalid_argument` if a file cannot be read, or `resource_exhausted`, without reading, if the files exceed `maxBytes`.
 *
 * @param limitName the options that set `maxBytes`
 */
export async function readFiles(files: readonly FileLike[], maxBytes: number, limitName: string): Promise<FileScope> {
  const size = sizeOfFiles(files);
  if (size > maxBytes) {
    const text = `Files of ${size} bytes: at most ${maxBytes} can be sent (${limitName})`;
    throw new RpcError("resource_exhausted", text, { handled: "no" });
  }
  let contents: Uint8Array[];
  try {
    contents = await Promise.all(files.map(async (file) => new Uint8Array(await file.arrayBuffer())));
  } catch (cause) {
    throw new RpcError("invalid_argument", "A file could not be read", { cause, handled: "no" });
  }
  return {
    bytesOf: (file) => contents[files.indexOf(file)] ?? fail("type", "the file was replaced while it was being read"),
  };
}
