import { once } from "node:events";
import { type AddressInfo, connect, createServer as createProxy } from "node:net";
import { dubbo } from "@pipit/dubbo";
import { thrift } from "@pipit/thrift";
import { createClient, Health, type Method, Reflection, service, string, tcp, type Transport, unary } from "pipit";
import { collect } from "../../../../packages/conformance/test/support/outcome.ts";
import { idl, item, Java, serveEverything, Shop, Stock } from "./shared-port-server.ts";

/** How a protocol delimits its frames: a header that holds the length of what follows it. */
export interface Framing {
  /** Bytes before the first frame. */
  readonly magicBytes: number;
  readonly headerBytes: number;
  readLength(header: Buffer): number;
  writeLength(header: Buffer, length: number): void;
}

/** All that a client sent to call one method. */
export interface RecordedCall {
  readonly name: string;
  readonly bytes: Buffer;
  /** Undefined for unframed Thrift. */
  readonly framing: Framing | undefined;
}

const bigEndian = (headerBytes: number): Framing => ({
  magicBytes: 0,
  headerBytes,
  readLength: (header) => header.readUInt32BE(headerBytes - 4),
  writeLength: (header, length) => void header.writeUInt32BE(length, headerBytes - 4),
});
const native: Framing = {
  magicBytes: 8,
  headerBytes: 9,
  readLength: (header) => header.readUInt32LE(0) - 5,
  writeLength: (header, length) => void header.writeUInt32LE(length + 5, 0),
};

export const Echo = service(Java.name, { $echo: unary(string, string) });
export const echoOverloads = { $echo: ["java.lang.Object"] };

/** Records valid calls of every method over the protocols that are not HTTP/2. */
export async function recordCalls(): Promise<RecordedCall[]> {
  const { server, port } = await serveEverything({});
  const builtIn = [Health, Reflection].flatMap(({ methods }) => Object.values<Method>(methods));
  const stock = Object.values<Method>(Stock.methods);
  const java = Object.values<Method>(Java.methods).filter(({ kind }) => kind === "unary" || kind === "oneway");
  const clients: [string, Transport, Framing | undefined, Method[]][] = [
    ["native", tcp(), native, [...Object.values<Method>(Shop.methods), ...builtIn]],
    ["thrift", thrift({ idl }), bigEndian(4), stock],
    ["compact thrift", thrift({ idl, protocol: "compact", framed: false }), undefined, stock],
    ["dubbo", dubbo({ protocol: "dubbo", overloads: echoOverloads }), bigEndian(16), [...java, Echo.methods.$echo]],
  ];
  const calls: RecordedCall[] = [];
  for (const [protocol, transport, framing, methods] of clients) {
    for (const method of methods) {
      calls.push({ name: `${protocol} ${method.name}`, framing, bytes: await record(port, transport, method) });
    }
  }
  await server.close({ graceMs: 0 });
  return calls;
}

/** Calls a method twice through a proxy: the native protocol compresses only after the handshake. */
async function record(port: number, transport: Transport, method: Method): Promise<Buffer> {
  const chunks: Buffer[] = [];
  const proxy = createProxy((socket) => {
    socket.on("data", (chunk: Buffer) => chunks.push(chunk)).on("error", () => undefined);
    socket.pipe(connect(port, "127.0.0.1").on("error", () => undefined)).pipe(socket);
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const client = createClient({ target: `127.0.0.1:${(proxy.address() as AddressInfo).port}`, transport });
  const message = requestOf(method);
  const request = method.kind === "bidi" || method.kind === "client_stream" ? [message, message] : message;
  for (let count = 0; count < 2; count++) {
    const result: unknown = client.call(method, request as never, {
      metadata: transport.name === "thrift" ? {} : { token: "a" },
    });
    await (result instanceof Promise ? result : collect(result as AsyncIterable<unknown>));
  }
  await client.close();
  await once(proxy.close(), "close");
  return Buffer.concat(chunks);
}

/** A valid request. It is long for methods that compress, since short ones are sent as they are. */
export function requestOf({ service: owner, name, compress }: Method): unknown {
  if (owner.startsWith("pipit.")) return {};
  if (name === "$echo") return "here";
  return compress ? { ...item, name: item.name.repeat(500) } : item;
}
