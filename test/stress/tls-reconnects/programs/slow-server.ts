// A server with mutual TLS and default options. Its arguments are the port, and the milliseconds for which each handshake
// blocks the process. It sends its parent "listening", and then "handshake" for each one that it signs.
import tls from "node:tls";
import { createServer, tcp } from "pipit";
import { credentialsOf, Station } from "../station.ts";

const [port, handshakeMs] = process.argv.slice(2).map(Number) as [number, number];

/** TLS 1.3 derives this secret once, right after the server has signed its half of the handshake. */
function slowDown(keyLogLine: Buffer): void {
  if (!keyLogLine.includes("SERVER_TRAFFIC_SECRET")) return;
  process.send?.("handshake");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, handshakeMs);
}
Reflect.set(tls, "createServer", (options: tls.TlsOptions) => new tls.Server(options).on("keylog", slowDown));

process.once("disconnect", () => process.exit());
const transport = tcp({ tls: { ...credentialsOf("server"), requestClientCert: true } });
await createServer()
  .handle(Station, { report: (device) => device })
  .listen({ host: "127.0.0.1", port, transport });
process.send?.("listening");
