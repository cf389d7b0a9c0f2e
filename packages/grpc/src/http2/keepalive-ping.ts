import type { KeepaliveTarget } from "@pipit/connection/unstable";

type Traffic = KeepaliveTarget["traffic"];

const prefix = new TextEncoder().encode("keepal");

/** Returns the payload of a keepalive PING. It ends in a counter, so that the ack shows what the peer has read. */
export function keepalivePayload({ mark }: Traffic): Uint8Array {
  return Uint8Array.of(...prefix, mark >>> 8, mark & 0xff);
}

/** Handles the payload of a PING ack: the peer has read all output that preceded the PING. */
export function acknowledgeKeepalive(traffic: Traffic, payload: Uint8Array): void {
  if (prefix.some((byte, i) => payload[i] !== byte)) return;
  traffic.acknowledgedMark = ((payload[6] as number) << 8) | (payload[7] as number);
}
