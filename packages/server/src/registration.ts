import { type Clock, type Lease, type Listener, type Registry, RpcError } from "@pipit/core";
import { emitWarning } from "@pipit/core/internal";
import type { ServerListenOptions, ServerOptions } from "./options.ts";

/**
 * Longest wait for a registry to register one service, in milliseconds: far longer than joining a gossip cluster takes (3 s by default).
 */
const registerPatienceMs = 30_000;

/** What to register, and where. */
export interface RegistrationRequest {
  readonly registry: Registry;
  readonly clock: Clock;
  readonly serverId: string;
  readonly services: readonly string[];
  readonly listener: Listener;
  readonly advertise: ServerListenOptions["advertise"];
  readonly options: ServerOptions;
  /** What the port speaks; undefined if a transport does not say it. */
  readonly protocols: readonly string[] | undefined;
  /** Number of the listener, from 0. Each listener is an instance of its own in the registry. */
  readonly index: number;
}

/**
 * Registers each service at one listener. The generation is left to the registry, which gives one that is newer than any before for the
 * same id, by a clock that continues across restarts (in gossip the member's start in ms since 1970). The server's own clock is monotonic
 * with an unknown origin, so a restarted process could look older than the one before.
 *
 * @param leases gets each lease as it is made; if a registration fails, the caller must release those made before
 * @throws what the registry threw, or an `RpcError` if it does not answer
 */
export async function registerServices(request: RegistrationRequest, leases: Lease[]): Promise<void> {
  const { registry, clock, serverId, listener, advertise, options, protocols, index } = request;
  for (const service of request.services) {
    const { host, port } = listener.address.startsWith("unix:")
      ? { host: listener.address, port: 0 }
      : { host: advertise?.host ?? listener.host, port: portOf(advertise) ?? listener.port };
    const registered = registry.register({
      id: index === 0 ? serverId : `${serverId}-${index}`,
      service,
      host,
      port,
      weight: options.weight,
      zone: options.zone,
      version: options.version,
      metadata: options.metadata,
      protocols,
    });
    leases.push(await inTime(Promise.resolve(registered), clock, service));
  }
}

/** Undefined also for 0, which nobody can connect to: it is what `Number` makes of an empty environment variable. */
function portOf(advertise: ServerListenOptions["advertise"]): number | undefined {
  return advertise?.port === 0 ? undefined : advertise?.port;
}

/** Waits for a lease for at most {@link registerPatienceMs}. One that comes later is released. */
function inTime(answer: Promise<Lease>, clock: Clock, service: string): Promise<Lease> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(registerPatienceMs, () => {
      const text = `Cannot announce ${service}: option registry has not answered register() for ${registerPatienceMs} ms`;
      reject(new RpcError("unavailable", `${text}; see whether it is up and can be reached, then listen again`));
      answer.then((lease) => lease.release()).catch(emitWarning);
    });
    answer.then(resolve, reject).finally(cancel);
  });
}
