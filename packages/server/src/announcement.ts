import type { Instance, Lease } from "@pipit/core";
import { emitWarning } from "@pipit/core/internal";

/** One service's lease in the registry, which follows whether the service is in rotation. */
export class Announcement {
  readonly service: string;
  readonly lease: Lease;
  /** The latest state that was sent to the registry; undefined if that failed, or the weight is a placeholder. */
  #isServing: boolean | undefined;
  /** The application's weight, while the lease has weight 0 in its place. */
  #weight: number | undefined;
  #written: Promise<boolean> = Promise.resolve(true);
  #isFailing = false;

  /** @param heldWeight the weight to set later, if the service was registered out of rotation with weight 0 */
  constructor(service: string, lease: Lease, heldWeight: number | undefined) {
    this.service = service;
    this.lease = lease;
    if (heldWeight === undefined) this.#isServing = true;
    this.#weight = heldWeight;
  }

  /** Resolves with whether the registry has accepted the state. After a failure, the next call tries again. */
  setServing(serving: boolean): Promise<boolean> {
    if (serving === this.#isServing) return this.#written;
    this.#isServing = serving;
    // Updates of the weight wait for each other, since each reads the result of the one before.
    const written =
      this.lease.setServing === undefined
        ? this.#written.then(() => (serving ? this.#restoreWeight() : this.#holdWeight()))
        : this.#setState(serving);
    return (this.#written = written.then(
      () => {
        this.#isFailing = false;
        return true;
      },
      (error: unknown) => {
        this.#isServing = undefined;
        // One warning per outage, since applications report their state from a timer.
        if (!this.#isFailing) emitWarning(error);
        this.#isFailing = true;
        return false;
      },
    ));
  }

  async #setState(serving: boolean): Promise<void> {
    // Such a lease needs no weight of 0. It ends at once, or it could not be told from a 0 that the application sets.
    await Promise.all([this.lease.setServing?.(serving), this.#restoreWeight()]);
  }

  async #holdWeight(): Promise<void> {
    this.#weight ??= this.#leasedWeight ?? 1;
    await this.lease.update({ weight: 0 });
  }

  async #restoreWeight(): Promise<void> {
    if (this.#weight === undefined) return;
    // The application may have set another weight meanwhile.
    await this.lease.update({ weight: this.#leasedWeight || this.#weight });
    this.#weight = undefined;
  }

  get #leasedWeight(): number | undefined {
    return (this.lease.instance as Instance | undefined)?.weight;
  }
}
