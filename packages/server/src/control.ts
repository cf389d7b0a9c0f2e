import type { ServerCore } from "./server-core.ts";

/** What the admin service needs from a server, beyond its public members. */
export interface ServerControl {
  readonly core: ServerCore;
  /** Publishes `core.rotation` to health watchers and the registry. Resolves with whether the registry has it. */
  publishRotation(): Promise<boolean>;
}

/** The property of a server that has its {@link ServerControl}. Registered, so that two copies of Pipit agree. */
export const control: unique symbol = Symbol.for("pipit.server.control.1") as never;
