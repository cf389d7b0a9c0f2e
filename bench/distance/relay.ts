import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/** Forwards connections to a port on loopback, with half of `roundTripMs` in each direction. Returns its own port. */
export async function startRelay(port: number, roundTripMs: number): Promise<number> {
  function forward(from: Socket, to: Socket): void {
    from.on("data", (data) => setTimeout(() => to.write(data), roundTripMs / 2));
    from.on("error", () => to.destroy());
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: "127.0.0.1", port, noDelay: true });
    forward(near, far);
    forward(far, near);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
