import { connect, createServer, type Socket } from "node:net";

/** A way to a server on this machine that can be cut like a cable. */
export interface Proxy {
  readonly port: number;
  /** While it is cut, nothing gets through in either direction, and nobody is told. */
  setCut(isCut: boolean): void;
  /** Counts the chunks from the server that have contained `text`. */
  countAnswered(text: string): number;
  /** Passes nothing more on the connections whose server has sent `text`, as if that server were frozen. */
  freezeAnswered(text: string): void;
  /** Closes all connections, and goes on accepting new ones. */
  reset(): void;
  close(): Promise<void>;
}

/** Opens a free port on loopback that leads to `port`. */
export async function openProxy(port: number): Promise<Proxy> {
  const sockets = new Set<Socket>();
  const answers: { readonly socket: Socket; readonly bytes: Buffer }[] = [];
  const answersWith = (text: string) => answers.filter(({ bytes }) => bytes.includes(text));
  let isCut = false;
  const join = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on("data", (bytes: Buffer) => to.write(bytes));
    from.on("error", () => {});
    from.on("close", () => {
      sockets.delete(from);
      to.destroy();
    });
    if (isCut) from.pause();
  };
  const server = createServer((near) => {
    const far = connect(port, "127.0.0.1");
    join(near, far);
    join(far, near);
    far.on("data", (bytes: Buffer) => answers.push({ socket: far, bytes }));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    port: (server.address() as { port: number }).port,
    setCut(next) {
      isCut = next;
      for (const socket of sockets) {
        if (isCut) socket.pause();
        else socket.resume();
      }
    },
    countAnswered: (text) => answersWith(text).length,
    freezeAnswered: (text) => answersWith(text).forEach(({ socket }) => socket.pause()),
    reset: () => sockets.forEach((socket) => socket.destroy()),
    async close() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
