// No use of an option should reach for a foreign address. If one does, these mocks stop it before the system is asked.
import dgram from "node:dgram";
import dns from "node:dns";
import net from "node:net";
import { intercept } from "./intercept.ts";
import type { Trial } from "./trial.ts";

const loopback = "127.0.0.1";

interface Address {
  readonly host?: unknown;
  readonly address?: unknown;
  readonly port?: unknown;
  readonly path?: unknown;
}

/** Lets this process listen only on free loopback ports, reach only the current trial's ports, and resolve no name. */
export function confineNetwork(current: () => Trial): void {
  confineListeners(current);
  confineClients(current);
  mockResolvers();
}

/** Reads the arguments `(options)` or `(port, host)`. Node also passes them as one array. */
function addressOf(args: readonly unknown[]): Address {
  const [first, host] = args.flat();
  if (typeof first !== "object" || first === null) return { port: first, host };
  const options: Address = first;
  return { port: options.port, host: options.host ?? options.address, path: options.path };
}

function confineListeners(current: () => Trial): void {
  const listeners: [net.Server | dgram.Socket, string][] = [
    [net.Server.prototype, "listen"],
    [dgram.Socket.prototype, "bind"],
  ];
  for (const [prototype, method] of listeners) {
    intercept(prototype, method, (listen, args, listener) => {
      const { ports, requestedAddresses } = current();
      const wanted = addressOf(args);
      requestedAddresses.push(wanted);
      listener.prependOnceListener("listening", () => ports.add((listener.address() as net.AddressInfo).port));
      // Gossip takes the same port for TCP and UDP.
      const port = ports.has(Number(wanted.port)) ? wanted.port : 0;
      const callbacks = args.filter((argument) => typeof argument === "function");
      return listen({ host: loopback, address: loopback, port, exclusive: true }, ...callbacks);
    });
  }
}

function confineClients(current: () => Trial): void {
  function admits({ host, port, path }: Address): boolean {
    if (!path && host === loopback && current().ports.has(Number(port))) return true;
    current().blocked.push({ host, port, path });
    return false;
  }
  intercept(net.Socket.prototype, "connect", (connect, args, socket) =>
    admits(addressOf(args)) ? connect(...args) : socket.destroy(new Error("Not a server of this test")),
  );
  intercept(dgram.Socket.prototype, "connect", (connect, args) => admits(addressOf(args)) && connect(...args));
  intercept(dgram.Socket.prototype, "send", (send, args) => {
    const [, ...rest] = args.filter((argument) => argument !== undefined && typeof argument !== "function");
    const isConnected = rest.length === 0;
    return (isConnected || admits({ port: rest.at(-2), host: rest.at(-1) })) && send(...args);
  });
}

function mockResolvers(): void {
  const notFound = (host: unknown): Error =>
    Object.assign(new Error(`No such host: ${String(host)}`), { code: "ENOTFOUND" });
  // Node answers an IP address, and rejects or answers what is no name, without a query.
  const isName = (host: unknown): boolean => typeof host === "string" && host !== "" && net.isIP(host) === 0;
  intercept(dns, "lookup", (lookup, args) =>
    isName(args[0]) ? process.nextTick(args.at(-1) as () => void, notFound(args[0])) : lookup(...args),
  );
  intercept(dns.promises, "lookup", (lookup, args) =>
    isName(args[0]) ? Promise.reject(notFound(args[0])) : lookup(...args),
  );
  for (const method of ["resolve4", "resolve6", "resolveSrv"]) {
    intercept(dns.promises.Resolver.prototype, method, (_, [host]) => Promise.reject(notFound(host)));
  }
}
