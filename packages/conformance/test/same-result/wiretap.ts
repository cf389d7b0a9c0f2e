import { createSocket, type RemoteInfo } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";

/** The bytes that have passed in each direction. */
export interface Traffic {
  readonly toServer: Buffer[];
  readonly toClient: Buffer[];
}

/** A relay on loopback that records what it forwards. */
export interface Wiretap {
  readonly port: number;
  close(): void;
}

const host = "127.0.0.1";

/** Relays TCP connections to `port`. */
export async function tapTcp(port: number, traffic: Traffic): Promise<Wiretap> {
  const relay = createServer({ noDelay: true }, (client) => {
    const server = connect({ port, host, noDelay: true });
    for (const [from, to, chunks] of [
      [client, server, traffic.toServer],
      [server, client, traffic.toClient],
    ] as const) {
      from.on("data", (chunk: Buffer) => chunks.push(chunk));
      from.on("error", () => to.destroy()).pipe(to);
    }
  });
  await once(relay.listen(0, host), "listening");
  return { port: (relay.address() as AddressInfo).port, close: () => relay.close() };
}

/** Relays the datagrams of one client to `port`. */
export async function tapUdp(port: number, traffic: Traffic): Promise<Wiretap> {
  const [front, back] = [createSocket("udp4"), createSocket("udp4")];
  let client: RemoteInfo;
  front.on("message", (datagram, sender) => {
    client = sender;
    traffic.toServer.push(datagram);
    back.send(datagram, port, host);
  });
  back.on("message", (datagram) => {
    traffic.toClient.push(datagram);
    front.send(datagram, client.port, host);
  });
  await Promise.all([front, back].map((socket) => once(socket.bind(0, host), "listening")));
  return {
    port: front.address().port,
    close() {
      front.close();
      back.close();
    },
  };
}

/** Whether the chunks contain `text`, as it is or in Base64, which headers and Connect's errors use. */
export function contains(chunks: readonly Buffer[], text: string): boolean {
  const bytes = Buffer.concat(chunks);
  // Base64 has three alignments. The first and the last four characters depend on the neighboring bytes.
  const encoded = ["", "x", "xx"].map((pad) => btoa(pad + text).slice(4, -4));
  return [text, ...encoded].some((form) => bytes.includes(form));
}
