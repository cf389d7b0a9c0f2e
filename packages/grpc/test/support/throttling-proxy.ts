import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";

/** A TCP proxy on the loopback interface. */
export interface ThrottlingProxy {
  readonly port: number;
  /** Accepts no more connections. Each open connection ends when its peers close it. */
  stopListening(): void;
  /** Stops listening, and destroys all connections. */
  close(): void;
}

/** The proxy forwards this many milliseconds' worth of bytes at a time. */
const sliceMs = 10;

/** Starts a proxy to a loopback port that limits the bandwidth of each connection in each direction. */
export async function throttlingProxy(targetPort: number, bytesPerSecond: number): Promise<ThrottlingProxy> {
  const sockets: Socket[] = [];
  const options = { allowHalfOpen: true, noDelay: true };
  const server = createServer(options, (near) => {
    const far = connect({ ...options, host: "127.0.0.1", port: targetPort });
    sockets.push(near, far);
    forward(near, far, bytesPerSecond);
    forward(far, near, bytesPerSecond);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    stopListening: () => void server.close(),
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function forward(from: Socket, to: Socket, bytesPerSecond: number): void {
  const sliceBytes = (bytesPerSecond * sliceMs) / 1000;
  async function* throttled(): AsyncGenerator<Buffer> {
    let dueMs = 0;
    // The default iterator destroys the socket at its end, which would cut off the other direction.
    for await (const chunk of from.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      for (let at = 0; at < chunk.length; at += sliceBytes) {
        const slice = chunk.subarray(at, at + sliceBytes);
        const nowMs = performance.now();
        dueMs = Math.max(dueMs, nowMs - sliceMs) + (1000 * slice.length) / bytesPerSecond;
        if (dueMs > nowMs) await sleep(dueMs - nowMs);
        yield slice;
      }
    }
  }
  from.on("error", () => to.destroy());
  pipeline(throttled(), to, (error) => void (error && from.destroy()));
}
