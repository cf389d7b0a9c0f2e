import type { RpcError } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import type { EndpointChannel } from "./endpoint-channel.ts";
import type { ResolvedEndpoint } from "./route.ts";

interface SharedChannel {
  readonly channel: EndpointChannel;
  /** Reference count of a shared channel: the number of entries in the client's endpoint lists that use it. */
  uses: number;
}

/** A client's reference-counted channels: one per server address, shared by all services at that address. */
export class SharedChannels {
  readonly #create: (endpoint: ResolvedEndpoint) => EndpointChannel;
  readonly #channels = new Map<string, SharedChannel>();
  /** Draining channels of removed endpoints that still have open calls. */
  readonly #draining: Set<EndpointChannel> = new Set();

  constructor(create: (endpoint: ResolvedEndpoint) => EndpointChannel) {
    this.#create = create;
  }

  /** The channels in use. */
  get open(): readonly EndpointChannel[] {
    return [...this.#channels.values()].map(({ channel }) => channel);
  }

  /** Returns the channel to an endpoint. Release each reference with {@link giveBack}. */
  take(endpoint: ResolvedEndpoint): EndpointChannel {
    const shared = getOrInsert(this.#channels, keyOf(endpoint), () => ({ channel: this.#create(endpoint), uses: 0 }));
    shared.uses++;
    return shared.channel;
  }

  /** Releases one reference to an endpoint's shared channel, and closes the channel if no reference is left. */
  giveBack(channel: EndpointChannel): void {
    const key = keyOf(channel);
    const shared = this.#channels.get(key);
    if (shared?.channel !== channel || --shared.uses > 0) return;
    this.#channels.delete(key);
    channel.close();
    if (channel.lingers) this.#draining.add(channel);
  }

  /** Forgets a drained channel after its last call has ended. */
  onGone(channel: EndpointChannel): void {
    this.#draining.delete(channel);
  }

  destroy(reason: RpcError): void {
    for (const channel of [...this.open, ...this.#draining]) channel.destroy(reason);
  }
}

function keyOf({ address, serverName = "", url = "" }: Omit<ResolvedEndpoint, "id" | "state">): string {
  return `${address} ${serverName} ${url}`;
}
