import { AsyncLocalStorage } from "node:async_hooks";

/**
 * Whose async context a function runs in: that of the call, of the handler, or where the client, server, registry or transport was made to which it
 * was given. `process` is where `shutdownOnSignals` was called, `admin` is a handler of the admin service, and `forwarding` a gateway's handler.
 */
export type Whose =
  | "call"
  | "handler"
  | "client"
  | "server"
  | "registry"
  | "transport"
  | "process"
  | "admin"
  | "forwarding";

/** Every function that a user can pass in. The first test says if an option is missing here. */
export const functions: Readonly<Record<string, Whose>> = {
  "AdminOptions.log": "admin",
  "BroadcastOptions.onResult": "call",
  "CallOptions.onEnd": "call",
  "CallOptions.onMetadata": "call",
  "ClientOptions.credentials": "call",
  "ClientOptions.observer": "call",
  "ClientOptions.serverName": "client",
  "ClientOptions.target": "client",
  "ClientOptions.transport": "client",
  "ConsulRegistryOptions.names": "registry",
  "ConsulRegistryOptions.token": "registry",
  "DatabaseReplyStoreOptions.find": "server",
  "DatabaseReplyStoreOptions.insert": "server",
  "DatabaseReplyStoreOptions.prune": "server",
  "DatabaseReplyStoreOptions.transaction": "server",
  "DatabaseReplyStoreOptions.update": "server",
  "DnsRegistryOptions.names": "registry",
  "DnsRegistryOptions.onEvent": "registry",
  "DnsRegistryOptions.resolver": "registry",
  "EtcdRegistryOptions.password": "registry",
  "FailbackOptions.onGiveUp": "call",
  "FailsafeOptions.onError": "call",
  "ForwardOptions.hashKey": "forwarding",
  "ForwardOptions.metadata": "forwarding",
  "GossipRegistryOptions.lookup": "registry",
  "GossipRegistryOptions.onEvent": "registry",
  "GossipRegistryOptions.seeds": "registry",
  "KubernetesRegistryOptions.names": "registry",
  "KubernetesRegistryOptions.token": "registry",
  "NacosRegistryOptions.names": "registry",
  "NacosServerOptions.password": "registry",
  "RegistryTlsOptions.ca": "registry",
  "RegistryTlsOptions.cert": "registry",
  "RegistryTlsOptions.key": "registry",
  "RemoteRegistryOptions.onEvent": "registry",
  "ResilienceOptions.balancer": "client",
  "ResilienceOptions.fallback": "call",
  "ResumeOptions.onRestart": "call",
  "ResumeOptions.shouldRestart": "call",
  "ServerListenOptions.transport": "server",
  "ServerOptions.authenticate": "server",
  "ServerOptions.identify": "server",
  "ServerOptions.authorize": "server",
  "ServerOptions.callerKey": "server",
  "ServerOptions.onError": "handler",
  "ServerOptions.observer": "server",
  "ServerOptions.registry": "server",
  "ServerOptions.replyStore": "server",
  "ShutdownOptions.onClosed": "process",
  "TlsOptions.ca": "transport",
  "TlsOptions.cert": "transport",
  "TlsOptions.key": "transport",
  "TlsOptions.names": "transport",
  "TlsOptions.onTlsError": "transport",
  "TlsOptions.verifyServer": "transport",
  "ZooKeeperServerOptions.password": "registry",
  // Not options.
  "client.use": "call",
  "client.use: stream": "call",
  "encodeRequest of a transport": "call",
  "stream of requests": "call",
  "validator of a reply": "call",
  "validator of an item": "call",
  "validator of an error": "call",
  "end of a stream of requests": "call",
  "server.use": "server",
  "server.use: stream": "server",
  "validator of a request": "server",
  "validator of a reply at the server": "handler",
  "validator of an item at the server": "handler",
  "validator of an error at the server": "handler",
  handler: "handler",
  "stream of replies": "handler",
  "end of a stream of replies": "handler",
  "listener of context.signal": "handler",
  "pipit:client:call:start": "call",
  "pipit:client:call:end": "call",
  "pipit:client:connect": "client",
  "pipit:server:call:start": "server",
  "pipit:server:call:end": "handler",
};

/** Which part of a test a function runs for. */
export const place: AsyncLocalStorage<string> = new AsyncLocalStorage();

/** Where each function has run, by its name in {@link functions}. */
export class Seen {
  /** By user: ends the call whose handler waits for that. */
  readonly waiting = new Map<string | undefined, AbortController>();
  readonly places = new Map<string, Set<string>>();

  note(name: string): void {
    const places = this.places.get(name) ?? new Set();
    this.places.set(name, places.add(place.getStore() ?? "nowhere"));
  }

  /** `object` with each of its functions noted under `name`. */
  noting<T extends object>(name: string, object: T): T {
    const note = (): void => this.note(name);
    return new Proxy(object, {
      get(target, key) {
        const value: unknown = Reflect.get(target, key, target);
        if (typeof value !== "function") return value;
        return (...given: unknown[]): unknown => (note(), Reflect.apply(value, target, given));
      },
    });
  }
}
