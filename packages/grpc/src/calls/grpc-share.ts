import { Reader } from "@pipit/codec";
import type { SessionLimits } from "@pipit/core";
import { BytePool, type HeldBytes, SlabPool } from "@pipit/connection/unstable";
import type { Http2Session } from "../http2/http2-session.ts";
import type { RequestHead } from "../http2/headers.ts";
import type { Http2Stream } from "../http2/http2-stream.ts";
import type { Http2ServerSession } from "../http2/server-session.ts";
import { defaultHttp2Limits } from "../http2/limits.ts";
import type { Pack, Unpack } from "../rules/compression.ts";
import type { Formats } from "../formats/formats.ts";
import { JoinedFormats } from "../formats/joined-formats.ts";
import type { MessageShare } from "./message-share.ts";

/** A request over HTTP/2 that is not for gRPC. */
export interface OtherRequest {
  /** Answer by `session.sender`. */
  readonly session: Http2ServerSession;
  /** Set its `handler` to get the body, before {@link TakeOther} returns. */
  readonly stream: Http2Stream;
  /** Method, path and header fields. */
  readonly head: RequestHead;
  readonly hasBody: boolean;
}

/** Returns whether it takes the request. If not, it is answered with an error. */
export type TakeOther = (request: OtherRequest) => boolean;

// Shared by all transports, since they count towards limits of the whole process.
const slabs = new SlabPool();
const held = new BytePool();
/** What the connections receive is read by turns. */
const reader = new Reader();

/** What all connections of one transport share. */
export class GrpcShare {
  readonly slabs: SlabPool = slabs;
  readonly held: BytePool = held;
  readonly reader: Reader = reader;
  readonly formats: Formats;
  readonly scheme: "http" | "https";
  readonly others: TakeOther | undefined;
  readonly maxConnectionAgeMs: number | undefined;
  readonly #unpack: Unpack;
  readonly #pack: Pack;

  constructor(
    formats: Formats,
    scheme: "http" | "https",
    { pack, unpack }: { readonly pack: Pack; readonly unpack: Unpack },
    others: TakeOther | undefined,
    maxConnectionAgeMs: number | undefined,
  ) {
    this.others = others;
    this.maxConnectionAgeMs = maxConnectionAgeMs;
    this.formats = formats;
    this.scheme = scheme;
    this.#unpack = unpack;
    this.#pack = pack;
  }

  /** The same for servers whose connections carry the calls of all these protocols. */
  join(shares: readonly GrpcShare[]): GrpcShare {
    const all = [this, ...shares];
    const formats = new JoinedFormats(all.map((share) => share.formats));
    const takeOther: TakeOther = (request) => all.some(({ others }) => others?.(request) === true);
    const ageMs = Math.min(...all.map(({ maxConnectionAgeMs = Number.POSITIVE_INFINITY }) => maxConnectionAgeMs));
    const packing = { pack: this.#pack, unpack: this.#unpack };
    return new GrpcShare(formats, this.scheme, packing, takeOther, Number.isFinite(ageMs) ? ageMs : undefined);
  }

  /** What the calls of one connection share. */
  messages(session: Http2Session, limits: SessionLimits, heldBytes: HeldBytes): MessageShare {
    return {
      session,
      maxMessageBytes: limits.maxMessageBytes,
      halfWindowBytes: defaultHttp2Limits.streamWindowBytes / 2,
      held: heldBytes,
      maxHeldBytes: limits.maxReassemblyBytes,
      unpack: this.#unpack,
      pack: this.#pack,
      reader,
    };
  }
}
