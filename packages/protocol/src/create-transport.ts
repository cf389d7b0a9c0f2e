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
import type { TransportContext } from "./session/session.ts";
import { beginsWithMagic } from "./session/frames/preface.ts";
import { openPort } from "@pipit/connection";

/** Options of {@link createTransport}. */
export interface TransportOptions {
  /** Compresses messages of methods that set `compress`. Default: none. `tcp` uses `systemCompression`. */
  readonly compression?: Compression | undefined;
  /** Limits for this transport's connections. They override the limits of the client or server. */
  readonly limits?: Partial<SessionLimits> | undefined;
}

/** The write buffer pool. Shared by all transports, since each may have just one mostly idle connection. */
const slabs = new SlabPool();

/** Counts unread stream items across all connections, for `limits.maxProcessUnreadBytes`. */
const unread = new BytePool();
const schemas = new SchemaPool();

/** Creates a transport for the native protocol over any byte streams: TCP, TLS, Unix sockets or memory. */
export function createTransport(streams: ByteTransport, { compression, limits }: TransportOptions = {}): Transport {
  const context: TransportContext = { slabs, unread, schemas, compression };
  const confirmed = new ConfirmedMethods();
  const bounded = boundedBy(limits);
  const wire: Wire = {
    protocol: "pipit",
    answersStrangers: true,
    recognises: beginsWithMagic,
    serve: (stream, options) => new SessionServerConnection(stream, bounded(options), context),
  };
  return {
    name: streams.name,
    streams,
    wire,
    encodeRequest: (method, request) => encodeMessage(method, "request", request),
    connect: (address, options) => new SessionClientConnection(streams, address, bounded(options), context, confirmed),
    listen: (where, options) => openPort(streams, [wire], where, bounded(options)),
  };
}

/** Returns a function that overrides an endpoint's limits. @throws TypeError or RangeError for an invalid limit */
function boundedBy(limits: Partial<SessionLimits> | undefined): <O extends EndOptions>(options: O) => O {
  if (limits === undefined) return (options) => options;
  resolveLimits("createTransport({ limits })", limits);
  const given = Object.fromEntries(Object.entries(limits).filter(([, value]) => value !== undefined));
  return (options) => ({ ...options, limits: { ...options.limits, ...given } });
}
