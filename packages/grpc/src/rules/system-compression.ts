import type * as Zlib from "node:zlib";
import { receiveLimitName } from "@pipit/connection/unstable";
import { RpcError } from "@pipit/core";
import { loadBuiltin } from "@pipit/core/internal";
import type { Compress, Decompress } from "./compression.ts";

/** Loads `node:zlib` on first use, since most processes never need it. */
const zlib = (): typeof Zlib => loadBuiltin("node:zlib") as typeof Zlib;

/** Compresses with `node:zlib`, in its thread pool. Uses the fastest level, since the result is sent only once. */
export const zlibCompress: Compress = (message, done) =>
  zlib().gzip(message, { level: 1 }, (error, compressed) => done(error === null ? compressed : undefined));

/** Decompresses gzip and deflate (the zlib format) with `node:zlib`, in its thread pool. */
export const zlibDecompress: Decompress = (encoding, compressed, maxBytes, done) => {
  const coder = encoding === "gzip" ? zlib().gunzip : zlib().inflate;
  coder(compressed, { maxOutputLength: Math.max(maxBytes, 1) }, (error, bytes) => {
    if (error === null) return done(bytes);
    if ((error as NodeJS.ErrnoException).code !== "ERR_BUFFER_TOO_LARGE") {
      return done(new RpcError("internal", "Failed to decompress the message", { cause: error }));
    }
    done(new RpcError("resource_exhausted", `Decompressed message exceeds ${maxBytes} bytes (${receiveLimitName})`));
  });
};
