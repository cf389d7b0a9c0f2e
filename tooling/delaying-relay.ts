import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/**
 * Forwards connections to a port on loopback, with half of `roundTripMs` in each direction. Returns the relay's port,
 * which does not keep the process alive.
 */
export async function startDelayingRelay(
  port: number,
  roundTripMs: number,
  onData?: (data: Buffer, sender: "client" | "server") => void,
): Promise<number> {
  function forward(from: Socket, to: Socket, sender: "client" | "server"): void {
    from.on("data", (data: Buffer) => {
      onData?.(data, sender);
      setTimeout(() => to.writable && to.write(data), roundTripMs / 2);
    });
    from.on("error", () => from.destroy());
    from.on("close", () => setTimeout(() => to.end(), roundTripMs / 2));
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: "127.0.0.1", port, noDelay: true });
    forward(near, far, "client");
    forward(far, near, "server");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.unref().address() as AddressInfo).port;
}
