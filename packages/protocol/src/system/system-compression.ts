import { loadBuiltin, runtimeVersions } from "@pipit/core/internal";
import type { Compression, CompressionAlgorithm } from "./compression.ts";

/** A one-shot function of `node:zlib`, which runs in the thread pool. */
type Coder = (
  bytes: Uint8Array,
  options: CoderOptions,
  done: (error: Error | null, result: Uint8Array) => void,
) => unknown;

interface CoderOptions {
  readonly level?: number;
  readonly chunkSize?: number;
  readonly maxOutputLength?: number;
}

/** The part of `node:zlib` that is used here. zstd came with Node 22.15 and 23.8. */
interface Zlib {
  readonly deflate: Coder;
  readonly inflate: Coder;
  readonly zstdCompress?: Coder;
  readonly zstdDecompress?: Coder;
}

/** Size in bytes of the output buffers that zlib fills while it compresses or decompresses (`chunkSize`). */
const pieceBytes = 64 * 1024;
/** Smallest `chunkSize` that zlib accepts. */
const minPieceBytes = 64;

/** The deflate compression level: the fastest, because a message is compressed for one transfer only. */
const deflateLevel = 1;

let loading: Promise<Zlib> | undefined;

/** Loads `node:zlib` on first use, since most processes never compress. */
function load(): Promise<Zlib> {
  return (loading ??= Promise.resolve(loadBuiltin("node:zlib") as Zlib));
}

/** Compression by `node:zlib` in the thread pool: zstd (RFC 8878) if Node has it, and deflate (RFC 1950). */
export const systemCompression: Compression = {
  algorithms: "zstd" in runtimeVersions ? ["zstd", "deflate"] : ["deflate"],
  pack(algorithm, bytes, done) {
    void run((zlib) => (algorithm === "zstd" ? zlib.zstdCompress : zlib.deflate), bytes, packOptions(algorithm), done);
  },
  unpack(algorithm, packed, sizeBytes, done) {
    const options = {
      maxOutputLength: sizeBytes,
      chunkSize: Math.max(minPieceBytes, Math.min(sizeBytes, pieceBytes)),
    };
    void run(
      (zlib) => (algorithm === "zstd" ? zlib.zstdDecompress : zlib.inflate),
      packed,
      options,
      (bytes) => done(bytes?.length === sizeBytes ? bytes : undefined),
    );
  },
};

function packOptions(algorithm: CompressionAlgorithm): CoderOptions {
  return algorithm === "zstd" ? { chunkSize: pieceBytes } : { chunkSize: pieceBytes, level: deflateLevel };
}

async function run(
  coderOf: (zlib: Zlib) => Coder | undefined,
  bytes: Uint8Array,
  options: CoderOptions,
  done: (result: Uint8Array | undefined) => void,
): Promise<void> {
  const coder = coderOf(await load());
  if (coder === undefined) done(undefined);
  else coder(bytes, options, (error, result) => done(error === null ? result : undefined));
}
