import { type AddressInfo, connect, type Server, type Socket } from "node:net";
import type { TestContext } from "node:test";
import { decodeFrames, encodeFrame } from "@pipit/transport-tcp";
import { importCode } from "../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";

/** The running server of the README of `@pipit/transport-tcp`, which answers each message in upper case. */
export interface FramedServer {
  readonly port: number;
  /** The server's end of each connection so far. */
  readonly sockets: readonly Socket[];
  /** The codes of the errors that it has logged. */
  readonly errors: readonly string[];
  readonly crash: () => void;
}

/** Starts the server as the README prints it, until the end of the test. */
export async function startFramedServer(t: TestContext): Promise<FramedServer> {
  const sockets: Socket[] = [];
  const errors: string[] = [];
  const code = replaced(codeBlock("packages/transport-tcp/README.md", "// server.ts"), "@pipit/", "pipit/");
  const { server } = await importCode<{ server: Server }>(code, {
    given: { console: { error: (error: { code: string }) => errors.push(error.code) } },
  });
  server.on("connection", (socket) => sockets.push(socket));
  const crash = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  t.after(crash);
  return { port: (server.address() as AddressInfo).port, sockets, errors, crash };
}

/** Sends the texts on a new connection, closes its own half, and returns the replies. */
export async function exchange(port: number, texts: readonly string[]): Promise<string[]> {
  const socket = connect(port, "127.0.0.1");
  socket.end(Buffer.concat(texts.map((text) => encodeFrame(Buffer.from(text)))));
  const replies: string[] = [];
  for await (const message of decodeFrames(socket)) replies.push(Buffer.from(message).toString());
  return replies;
}
