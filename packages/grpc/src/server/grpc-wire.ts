import type { ByteStream, CallAcceptor, ServeOptions, Wire, WireConnection } from "@pipit/core";
import { beginsAsHttp2, FrameType } from "../http2/frames.ts";
import { TransportContext } from "../calls/transport-context.ts";
import { JoinedFormats } from "../formats/joined-formats.ts";
import { GrpcServerConnection, type OtherRequests } from "./server-connection.ts";

/** An empty SETTINGS frame, which is a valid server connection preface. */
const noSettings = Uint8Array.of(0, 0, 0, FrameType.settings, 0, 0, 0, 0, 0);

/** The server side of gRPC and of protocols built on it, such as Triple. Several can share a connection. */
export class GrpcWire implements Wire {
  readonly protocol: string;
  readonly alpn: readonly string[] = ["h2"];
  readonly greeting: Uint8Array = noSettings;
  readonly #context: TransportContext;
  readonly #others: OtherRequests | undefined;

  constructor(protocol: string, context: TransportContext, others?: OtherRequests) {
    this.protocol = protocol;
    this.#context = context;
    this.#others = others;
  }

  recognises(first: Uint8Array): boolean | undefined {
    return beginsAsHttp2(first);
  }

  prepare(acceptor: CallAcceptor): void {
    const { formats } = this.#context;
    formats.prepare?.(acceptor.services?.() ?? []);
    acceptor.checkMethods?.((method) => formats.checkMethod?.(method));
  }

  join(others: readonly Wire[]): Wire | undefined {
    const wires = [this, ...others.filter((wire) => wire instanceof GrpcWire)];
    const protocols = new Set(wires.map(({ protocol }) => protocol));
    // Two transports of the same protocol cannot be distinguished.
    if (protocols.size <= others.length) return undefined;
    const formats = new JoinedFormats(wires.map((wire) => wire.#context.formats));
    const ageMs = Math.min(
      ...wires.map((wire) => wire.#context.options.maxConnectionAgeMs ?? Number.POSITIVE_INFINITY),
    );
    const options = { ...this.#context.options, maxConnectionAgeMs: Number.isFinite(ageMs) ? ageMs : undefined };
    const [rest] = wires.flatMap((wire) => wire.#others ?? []);
    const context = new TransportContext(formats, options);
    return new GrpcWire([...protocols].join(" and "), context, rest && { ...rest, isAlone: false });
  }

  serve(stream: ByteStream, options: ServeOptions): WireConnection {
    return new GrpcServerConnection(stream, options, this.#context, this.#others);
  }
}
