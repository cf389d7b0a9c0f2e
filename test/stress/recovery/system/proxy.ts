import type { ByteStream } from "@pipit/core";
import { type Environment, ignore, port } from "./environment.ts";

const connectTimeoutMs = 5000;

/** Starts a TCP proxy. It accepts connections for a server that is down, and turns resets into clean closes. */
export function startProxy({ network, accepted }: Environment, hostName: string, target: string): void {
  const host = network.host(hostName);

  async function relay(front: ByteStream): Promise<void> {
    accepted.set(front.peer.address, front);
    const timeout = new AbortController();
    const cancel = host.clock.after(connectTimeoutMs, () => timeout.abort());
    const back = await host.connect(target, { signal: timeout.signal, clock: host.clock }).catch(ignore);
    cancel();
    pipe(front, back);
    if (back === undefined) front.end();
    else pipe(back, front);
  }

  void host.listen({ port }, (front) => void relay(front));
}

function pipe(source: ByteStream, sink: ByteStream | undefined): void {
  const end = (): void => sink?.end();
  source.start({ onData: (bytes) => sink?.write(new Uint8Array(bytes)), onEnd: end, onClose: end, onDrain: ignore });
}
