import type { ClientHttp2Session, IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http2";

/** How a gRPC call ended. */
export interface GrpcAnswer {
  /** The `grpc-status`; undefined if the stream was closed without one. */
  readonly status: number | undefined;
  readonly body: Buffer;
}

/** A length-prefixed gRPC message. */
export function envelope(message: Uint8Array, flag = 0, length = message.length): Buffer {
  const prefix = Buffer.alloc(5, flag);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, message]);
}

/** Makes a gRPC call with any bytes as its body, by Node's own HTTP/2. `first` resolves at the first message or the end. */
export function grpcRequest(
  session: ClientHttp2Session,
  path: string,
  body: Uint8Array,
  headers: OutgoingHttpHeaders = {},
) {
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    te: "trailers",
    ...headers,
  });
  const chunks: Buffer[] = [];
  let status: number | undefined;
  const onHeaders = (fields: IncomingHttpHeaders): void => {
    if (fields["grpc-status"] !== undefined) status = Number(fields["grpc-status"]);
  };
  stream
    .on("response", onHeaders)
    .on("trailers", onHeaders)
    .on("error", () => undefined);
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  const ended = new Promise<GrpcAnswer>((resolve) => {
    const end = (): void => resolve({ status, body: Buffer.concat(chunks) });
    stream.once("end", end).once("close", end);
  });
  const first = Promise.race([ended, new Promise((resolve) => stream.once("data", resolve))]);
  stream.end(body);
  return { stream, first, ended };
}
