import type { ByteStream, CallAcceptor, ServeOptions, Wire, WireConnection } from "@pipit/core";
import { beginsAsHttp2, FrameType } from "../http2/frames.ts";
import { GrpcShare } from "../calls/grpc-share.ts";
import { JoinedFormats } from "../formats/joined-formats.ts";
import { GrpcServerConnection } from "./server-connection.ts";

/** An empty SETTINGS frame, with which every server of HTTP/2 may begin. */
const noSettings = Uint8Array.of(0, 0, 0, FrameType.settings, 0, 0, 0, 0, 0);

/** The server's end of gRPC, and of protocols that send their own messages over it. Several can serve the same connection. */
export class GrpcWire implements Wire {
  readonly protocol: string;
  readonly alpn: readonly string[] = ["h2"];
  readonly greeting: Uint8Array = noSettings;
  readonly #share: GrpcShare;

  constructor(protocol: string, share: GrpcShare) {
    this.protocol = protocol;
    this.#share = share;
  }

  recognises(first: Uint8Array): boolean | undefined {
    return beginsAsHttp2(first);
  }

  prepare(acceptor: CallAcceptor): void {
    this.#share.formats.prepare?.(acceptor.services?.() ?? []);
  }

  join(others: readonly Wire[]): Wire | undefined {
    const wires = [this, ...others.filter((wire) => wire instanceof GrpcWire)];
    const protocols = new Set(wires.map(({ protocol }) => protocol));
    // Nothing tells two of the same protocol apart.
    if (protocols.size <= others.length) return undefined;
    const formats = new JoinedFormats(wires.map((wire) => wire.#share.formats));
    const ageMs = Math.min(...wires.map((wire) => wire.#share.options.maxConnectionAgeMs ?? Number.POSITIVE_INFINITY));
    const options = { ...this.#share.options, maxConnectionAgeMs: Number.isFinite(ageMs) ? ageMs : undefined };
    return new GrpcWire([...protocols].join(" and "), new GrpcShare(formats, options));
  }

  serve(stream: ByteStream, options: ServeOptions): WireConnection {
    return new GrpcServerConnection(stream, options, this.#share);
  }
}
