import type { CallAcceptor, Service } from "@pipit/core";

/** The server's own services. They list the names of all others, so HTTP exposes them only on request. */
const builtIn: ReadonlySet<string> = new Set(["pipit.Health", "pipit.Reflection", "pipit.Admin"]);

/** Returns a view of a server that has only the listed services, or by default all that the user has added. */
export function exposedServices(acceptor: CallAcceptor, services: readonly Service[] | undefined): CallAcceptor {
  const listed = services && new Set(services.map(({ name }) => name));
  const isExposed = (name: string): boolean => listed?.has(name) ?? !builtIn.has(name);
  return {
    lookup: (service, method) => (isExposed(service) ? acceptor.lookup(service, method) : undefined),
    services: () => acceptor.services?.().filter(({ name }) => isExposed(name)) ?? [],
    onCall: (call, environment) => acceptor.onCall(call, environment),
    onIncompatibleCall: (method) => acceptor.onIncompatibleCall?.(method),
    onUnknownMethod: (call, environment) => acceptor.onUnknownMethod?.(call, environment),
    ready: () => acceptor.ready(),
    load: () => acceptor.load(),
  };
}
