import type { Socket } from "node:net";
import { startPeerTimeout } from "@pipit/core/internal";
import { builtin, ipVersion } from "@pipit/registry/internal";
import type { Clock } from "@pipit/registry";
import { RegistryRefusal } from "../remote/driver.ts";
import { socketLookup } from "../remote/look-up.ts";
import type { TlsSettings } from "../remote/tls.ts";
import { juteFrames, JuteReader, JuteWriter } from "./jute.ts";

/** Connect timeout, including the session handshake, in milliseconds. */
const connectTimeoutMs = 5_000;

/** A session at the server, which outlives connections. */
export interface ZooKeeperSession {
  /** The session id; 0 requests a new session. */
  readonly id: bigint;
  readonly password: Uint8Array;
  /** How long the session survives without a connection, in milliseconds. */
  readonly timeoutMs: number;
}

/** Options of {@link connectZooKeeper}. */
export interface ConnectionOptions {
  readonly host: string;
  readonly port: number;
  /** Selects among the addresses of `host`. See {@link socketLookup}. */
  readonly turn?: number;
  readonly tls: TlsSettings | undefined;
  /** `user:password` of each identity for digest authentication. */
  readonly digests: readonly string[];
  readonly session: ZooKeeperSession;
  readonly clock: Clock;
  /** Called with the path of a watched znode that was created, deleted or changed. */
  readonly onEvent: (path: string) => void;
  /** Called when the connection ends, after all pending requests have been rejected. */
  readonly onClosed: (error: Error) => void;
}

/** ZooKeeper's reserved request ids (xids), which mark watch events, pings and authentication replies. */
const xids = { event: -1, ping: -2, auth: -4 };
/** ZooKeeper's operation codes. */
export const operations = {
  create: 1,
  delete: 2,
  getData: 4,
  setData: 5,
  getAcl: 6,
  setAcl: 7,
  getChildren: 8,
  ping: 11,
  removeWatches: 18,
  auth: 100,
  addWatch: 106,
  closeSession: -11,
};
/** ZooKeeper's AUTHFAILED error code. */
const authFailed = -115;

/** An error response from ZooKeeper. */
export class ZooKeeperError extends Error {
  override readonly name = "ZooKeeperError";
  readonly code: number;

  constructor(code: number, path: string) {
    super(`ZooKeeper refused a request for ${path} with error ${code}${names[code] ?? ""}`);
    this.code = code;
  }
}

/** The ZooKeeper error codes that callers handle. */
export const zooKeeperCodes = { noNode: -101, noAuth: -102, badVersion: -103, nodeExists: -110, sessionExpired: -112 };
const names: Readonly<Record<number, string>> = {
  [-101]: " (no such node)",
  [-102]: " (missing rights)",
  [-103]: " (version mismatch)",
  [-110]: " (the node exists)",
  [-112]: " (session expired)",
};

interface Waiting {
  readonly path: string;
  readonly resolve: (reader: JuteReader) => void;
  readonly reject: (error: Error) => void;
}

/** A TCP connection to one ZooKeeper server, which carries the requests and watch events of one session. */
export class ZooKeeperConnection {
  /** The session as negotiated with the server. */
  readonly session: ZooKeeperSession;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #onClosed: (error: Error) => void;
  readonly #waiting = new Map<number, Waiting>();
  #lastXid = 0;
  #error: Error | undefined;
  #cancelPing: (() => void) | undefined;
  /** Cancels the timeout of the oldest unanswered ping. */
  #cancelPingTimeout: (() => void) | undefined;

  constructor(socket: Socket, session: ZooKeeperSession, { clock, onClosed }: ConnectionOptions) {
    this.#socket = socket;
    this.session = session;
    this.#clock = clock;
    this.#onClosed = onClosed;
    this.#schedulePing();
  }

  /**
   * Sends a request; `path` is for error messages.
   * @throws ZooKeeperError, or Error if the connection breaks
   */
  request(operation: number, path: string, write: (to: JuteWriter) => void): Promise<JuteReader> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    this.#lastXid += 1;
    const message = new JuteWriter().int(this.#lastXid).int(operation);
    write(message);
    this.#socket.ref();
    this.#socket.write(message.frame());
    return new Promise((resolve, reject) => this.#waiting.set(this.#lastXid, { path, resolve, reject }));
  }

  /** @internal Handles a received frame. */
  receive(frame: Buffer, onEvent: (path: string) => void): void {
    this.#cancelPingTimeout?.();
    this.#cancelPingTimeout = undefined;
    const reader = new JuteReader(frame);
    const xid = reader.int();
    reader.long(); // the server's last transaction
    const code = reader.int();
    if (xid === xids.event) {
      reader.int(); // kind of event
      reader.int(); // state of the session
      return onEvent(reader.text());
    }
    if (xid === xids.auth && code === authFailed) {
      return this.end(new RegistryRefusal("ZooKeeper does not accept the user and password"));
    }
    const waiting = this.#waiting.get(xid);
    if (waiting === undefined) return;
    this.#waiting.delete(xid);
    if (this.#waiting.size === 0) this.#socket.unref();
    if (code === 0) waiting.resolve(reader);
    else waiting.reject(toError(code, waiting.path));
  }

  /** Whether the connection has ended. */
  get isClosed(): boolean {
    return this.#error !== undefined;
  }

  /** Closes the connection, but not the session. */
  end(error: Error): void {
    if (this.#error !== undefined) return;
    this.#error = error;
    this.#cancelPing?.();
    this.#cancelPingTimeout?.();
    this.#socket.destroy();
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
    this.#onClosed(error);
  }

  /** Keepalive: pings three times per session timeout, and closes the connection if nothing arrives in between. */
  #schedulePing(): void {
    const periodMs = this.session.timeoutMs / 3;
    this.#cancelPing = this.#clock.after(periodMs, () => {
      this.#cancelPingTimeout ??= startPeerTimeout(this.#clock, periodMs, () =>
        this.end(new Error(`ZooKeeper keepalive timeout: no response for ${Math.round(periodMs)} ms`)),
      );
      this.#socket.write(new JuteWriter().int(xids.ping).int(operations.ping).frame());
      this.#schedulePing();
    });
  }
}

/**
 * Opens a connection for a session.
 *
 * @throws ZooKeeperError with the code `sessionExpired`, or Error if the server does not respond
 */
export function connectZooKeeper(options: ConnectionOptions): Promise<ZooKeeperConnection> {
  const { host, port, tls, digests, session, clock, onEvent } = options;
  return new Promise((resolve, reject) => {
    const to = { host, port, lookup: socketLookup(options.turn) };
    // Unlike `https`, `tls` sends no server name (SNI) by itself.
    const name = isServerName(host) ? { servername: host } : {};
    const socket =
      tls === undefined ? builtin("node:net").connect(to) : builtin("node:tls").connect({ ...to, ...name, ...tls });
    const frames = juteFrames();
    let connection: ZooKeeperConnection | undefined;
    const fail = (error: Error): void => {
      cancel();
      socket.destroy();
      reject(error);
      connection?.end(error);
    };
    const cancel = startPeerTimeout(clock, connectTimeoutMs, () =>
      fail(new Error(`No answer from ${host}:${port} within 5 s`)),
    );
    socket.setNoDelay(true);
    socket.on("error", fail);
    socket.on("close", () => fail(new Error(`ZooKeeper at ${host}:${port} has closed the connection`)));
    socket.on("data", (bytes: Buffer) => {
      try {
        for (const frame of frames.push(bytes)) {
          if (connection !== undefined) {
            connection.receive(frame, onEvent);
            continue;
          }
          cancel();
          const accepted = readSession(frame);
          if (accepted.id === 0n) throw new ZooKeeperError(zooKeeperCodes.sessionExpired, "a connection");
          // Not sent with the handshake: ZooKeeper may answer it first, and that reply looks like a broken session.
          for (const digest of digests) socket.write(authRequest(digest));
          connection = new ZooKeeperConnection(socket, accepted, options);
          socket.unref();
          resolve(connection);
        }
      } catch (error) {
        fail(error as Error);
      }
    });
    // lastZxidSeen is always 0: a server that lost its data would silently reject a higher zxid.
    const hello = new JuteWriter().int(0).long(0n).int(session.timeoutMs).long(session.id).bytes(session.password);
    socket.write(hello.bool(false).frame());
  });
}

/** Whether SNI may name the host (RFC 6066, section 3). Java ends the handshake for a trailing dot or an underscore. */
function isServerName(host: string): boolean {
  return ipVersion(host) === 0 && host.split(".").every((label) => /^[a-z\d](?:[a-z\d-]*[a-z\d])?$/i.test(label));
}

function authRequest(digest: string): Uint8Array {
  return new JuteWriter().int(xids.auth).int(operations.auth).int(0).text("digest").text(digest).frame();
}

function readSession(frame: Buffer): ZooKeeperSession {
  const reader = new JuteReader(frame);
  reader.int(); // protocol version
  const timeoutMs = reader.int();
  return { timeoutMs, id: reader.long(), password: Buffer.from(reader.bytes()) };
}

/** Whether `error` is a {@link ZooKeeperError} with this code, or a refusal caused by one. */
export function hasCode(error: unknown, code: number): boolean {
  const cause = error instanceof RegistryRefusal ? error.cause : error;
  return cause instanceof ZooKeeperError && cause.code === code;
}

/** Returns the result, or `undefined` if the request fails with one of these error codes. */
export async function unless<T>(codes: readonly number[], request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (codes.some((code) => hasCode(error, code))) return undefined;
    throw error;
  }
}

function toError(code: number, path: string): Error {
  const error = new ZooKeeperError(code, path);
  return code === zooKeeperCodes.noAuth ? new RegistryRefusal(error.message, { cause: error }) : error;
}
