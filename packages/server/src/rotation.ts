/** Why a server or a service is out of rotation: the application is not ready, or an operator took it offline. */
export type OutReason = "not_ready" | "offline";

/** Stands for the whole server among the names of services. */
const wholeServer = "";

/** Which services of a server are out of rotation. Each reason is kept apart, so that neither undoes the other. */
export class Rotation {
  readonly #out: Record<OutReason, Set<string>> = { offline: new Set(), not_ready: new Set() };

  /** Sets or clears one reason for a service, or for the whole server. */
  set(reason: OutReason, isOut: boolean, service: string = wholeServer): void {
    if (isOut) this.#out[reason].add(service);
    else this.#out[reason].delete(service);
  }

  /** Clears a reason for the whole server and for each service. */
  clear(reason: OutReason): void {
    this.#out[reason].clear();
  }

  /** Why all of these services are out of rotation, or for an empty list the server; undefined if any is in. */
  reasonOf(services: readonly string[]): OutReason | undefined {
    const { offline, not_ready: notReady } = this.#out;
    if (offline.has(wholeServer)) return "offline";
    if (services.length > 0 && services.every((name) => offline.has(name))) return "offline";
    if (notReady.has(wholeServer)) return "not_ready";
    return services.length > 0 && services.every((name) => offline.has(name) || notReady.has(name))
      ? "not_ready"
      : undefined;
  }
}
