import { RpcError } from "@pipit/core";
import type { Pack, Unpack } from "./compression.ts";

/** Unpacks gzip and deflate (the zlib format) with `node:zlib`, in its thread pool. */
export const systemUnpack: Unpack = (encoding, packed, maxBytes, done) => void unpack(encoding, packed, maxBytes, done);

/** Packs with `node:zlib`, in its thread pool. The fastest level, since a message is packed for one transfer only. */
export const systemPack: Pack = (message, done) => void pack(message, done);

async function pack(...[message, done]: Parameters<Pack>): Promise<void> {
  const { gzip } = await import("node:zlib");
  gzip(message, { level: 1 }, (error, packed) => done(error === null ? packed : undefined));
}

async function unpack(...[encoding, packed, maxBytes, done]: Parameters<Unpack>): Promise<void> {
  const zlib = await import("node:zlib"); // loaded on first use, since most processes never need it
  if (encoding !== "gzip" && encoding !== "deflate") return done(unreadable(encoding));
  const coder = encoding === "gzip" ? zlib.gunzip : zlib.inflate;
  coder(packed, { maxOutputLength: Math.max(maxBytes, 1) }, (error, bytes) => {
    if (error === null) return done(bytes);
    if ((error as NodeJS.ErrnoException).code !== "ERR_BUFFER_TOO_LARGE") {
      return done(new RpcError("internal", "Packed message is damaged", { cause: error }));
    }
    done(
      new RpcError(
        "resource_exhausted",
        `Message of more than ${maxBytes} bytes when it is unpacked (limits.maxMessageBytes)`,
      ),
    );
  });
}

function unreadable(encoding: string | undefined): RpcError {
  return encoding === undefined || encoding === "identity"
    ? new RpcError("internal", "Packed message without grpc-encoding")
    : new RpcError("unimplemented", `Messages packed by ${encoding} cannot be read, only those by gzip and deflate`);
}
