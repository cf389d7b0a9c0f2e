// This package is compiled without Node's types, so it declares the parts of Node's network modules that it uses.
import { loadBuiltin } from "../system/system-runtime.ts";

/** A `net.Socket` or `tls.TLSSocket`. */
export interface NodeSocket {
  write(text: string): unknown;
  unshift(text: string, encoding: "latin1"): void;
  pause(): this;
  resume(): this;
  destroy(error?: Error): unknown;
  on(event: string, listener: Listener): this;
  off(event: string, listener: Listener): this;
}

/** Each event has its own arguments. */
type Listener = { listener(...values: unknown[]): void }["listener"];

type Family = "ipv4" | "ipv6";

interface HttpModule {
  readonly globalAgent?: { readonly options?: { readonly proxyEnv?: Variables } };
}

interface NodeModules {
  "node:dns": { readonly promises: { lookup(host: string, options: object): Promise<readonly { address: string }[]> } };
  "node:http": HttpModule;
  "node:https": HttpModule;
  "node:net": {
    readonly BlockList: new () => {
      addRange(first: string, last: string, family: Family): void;
      addSubnet(network: string, bits: number, family: Family): void;
      check(address: string, family: Family): boolean;
    };
    readonly isIP: (host: string) => number;
    connect(options: object): NodeSocket;
  };
  "node:process": { readonly env: Variables };
  "node:querystring": { unescape(text: string): string };
  "node:tls": { connect(options: object): NodeSocket };
  "node:url": { domainToASCII(host: string): string };
}

/** Environment variables. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** Loads a Node module on first use. */
export const builtin = loadBuiltin as <Id extends keyof NodeModules>(id: Id) => NodeModules[Id];
