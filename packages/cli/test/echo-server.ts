import { fileURLToPath } from "node:url";
import { bidi, createServer, message, optional, service, tcp, timestamp, unary } from "pipit";
import { grpc } from "pipit/grpc";

export const echoProto: string = fileURLToPath(new URL("echo.proto", import.meta.url));

/** A record in canonical ProtoJSON that has every field. */
export const canonical = {
  recordId: "18446744073709551615",
  hash: "7",
  state: "STATE_DONE",
  labels: ["a", "é"],
  at: "2024-01-02T03:04:05.123456Z",
  wait: "-0.000000001s",
  names: { "-1": "a" },
  data: "/+8=",
  detail: { "@type": "type.googleapis.com/echo.Record", recordId: "1", text: "" },
  extra: { list: [null, true, 1.5, "x", {}] },
  mask: "recordId,names",
  ratio: 0.1,
};

/** The other fields are copied as unknown fields. */
const Record = message({ at: optional(timestamp) });
const Echo = service("echo.Echo", { copy: unary(Record, Record), copyAll: bidi(Record, Record) });

/** Starts a gRPC server that returns its requests, or `reply`. With `isShared`, it also speaks the native protocol. */
export async function echoServer({
  reflection = true,
  isShared = false,
  reply = undefined as Uint8Array | undefined,
} = {}) {
  const received: ReturnType<typeof Record.decode>[] = [];
  const server = createServer().handle(Echo, {
    copy(record) {
      received.push(record);
      return reply === undefined ? record : { $unknown: reply };
    },
    async *copyAll(records) {
      yield* records;
    },
  });
  const transport = grpc({ proto: echoProto, reflection });
  const { port } = await server.listen({ port: 0, transport: isShared ? [tcp(), transport] : transport });
  return { address: `127.0.0.1:${port}`, received, [Symbol.asyncDispose]: () => server.close() };
}
