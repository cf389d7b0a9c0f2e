import {
  type ByteTransport,
  encodeMessage,
  type EndOptions,
  resolveLimits,
  type SessionLimits,
  type Transport,
  type Wire,
} from "@pipit/core";
import { BytePool, SlabPool } from "@pipit/connection/unstable";
import type { Compression } from "./system/compression.ts";
import { ConfirmedMethods } from "./session/bindings/confirmed-methods.ts";
import { SchemaPool } from "./session/bindings/foreign-schemas.ts";
import { SessionClientConnection } from "./session/connection/client-connection.ts";
import { SessionServerConnection } from "./session/connection/server-connection.ts";
import type { SessionShare } from "./session/session.ts";
import { beginsWithMagic } from "./session/frames/preface.ts";
import { openPort } from "@pipit/connection";

/** Options of {@link createTransport}. */
export interface TransportOptions {
  /** Compresses the messages of methods that ask for it. Default: none. `tcp` uses `systemCompression`. */
  readonly compression?: Compression | undefined;
  /** Bounds of its connections. They replace those of the client or server. */
  readonly limits?: Partial<SessionLimits> | undefined;
}

/** Shared by all transports, since each client may have a transport of its own with one connection that is rarely busy. */
const slabs = new SlabPool();

/** Shared by all transports, since they count towards limits of the whole process. */
const reassembly = new BytePool();
const unread = new BytePool();
const schemas = new SchemaPool();

/** Makes a transport with Pipit's own wire protocol over any byte streams: TCP, TLS, Unix sockets, memory, the simulated network. */
export function createTransport(streams: ByteTransport, { compression, limits }: TransportOptions = {}): Transport {
  const shared: SessionShare = { slabs, reassembly, unread, schemas, compression };
  const confirmed = new ConfirmedMethods();
  const bounded = boundedBy(limits);
  const wire: Wire = {
    protocol: "pipit",
    answersStrangers: true,
    recognises: beginsWithMagic,
    serve: (stream, options) => new SessionServerConnection(stream, bounded(options), shared),
  };
  return {
    name: streams.name,
    streams,
    wire,
    encodeRequest: (method, request) => encodeMessage(method, "request", request),
    connect: (address, options) => new SessionClientConnection(streams, address, bounded(options), shared, confirmed),
    listen: (where, options) => openPort(streams, [wire], where, bounded(options)),
  };
}

/** Returns a function that puts these limits in place of those of the client or server. @throws TypeError or RangeError for a wrong one */
function boundedBy(limits: Partial<SessionLimits> | undefined): <O extends EndOptions>(options: O) => O {
  if (limits === undefined) return (options) => options;
  resolveLimits("createTransport({ limits })", limits);
  const given = Object.fromEntries(Object.entries(limits).filter(([, value]) => value !== undefined));
  return (options) => ({ ...options, limits: { ...options.limits, ...given } });
}
