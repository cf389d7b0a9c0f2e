import type { Lease, Registry } from "pipit";
import { port } from "./environment.ts";

export const ownService = "recovery.Own";
export const leaseChanges = ["release", "drain", "stop serving", "serve", "weight", "refused metadata"] as const;

/** A lease that the application holds itself, with what the registry should list for it in the end. */
export class OwnLease {
  state: "up" | "not serving" | "drained" | "gone" = "up";
  /** The weight of the last update that has resolved. */
  weight = 1;
  /** Whether an update with metadata that the registry refuses has resolved, as it does during an outage. */
  hasRefusedMetadata = false;
  #lastWeight = 1;
  readonly #lease: Promise<Lease>;

  constructor(registry: Registry, id: string) {
    this.#lease = registry.register({ id, service: ownService, host: id, port });
    this.#lease.catch(() => {
      this.state = "gone";
    });
  }

  async change(change: (typeof leaseChanges)[number]): Promise<void> {
    const lease = await this.#lease;
    switch (change) {
      case "release":
        this.state = "gone";
        return lease.release();
      case "drain":
        if (this.state !== "gone") this.state = "drained";
        return lease.drain();
      case "stop serving":
        if (this.state === "up") this.state = "not serving";
        return lease.setServing(false);
      case "serve":
        if (this.state === "not serving") this.state = "up";
        return lease.setServing(true);
      case "weight": {
        const weight = ++this.#lastWeight;
        await lease.update({ weight });
        this.weight = weight;
        return;
      }
      case "refused metadata":
        await lease.update({ metadata: { refused: "yes" } });
        this.hasRefusedMetadata = true;
    }
  }
}
