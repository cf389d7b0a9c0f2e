import type { Member } from "../node/members.ts";
import { shuffle, swap } from "../../support/shuffle.ts";

/** Dead members are removed from the probe order once they outnumber the live members by this many. */
const goneSlack = 16;

/**
 * Randomized round-robin probe target selection: each pass probes every live member once in a new random order, which
 * bounds the time between two probes of a member (SWIM, section 4.3).
 */
export class ProbeOrder {
  /** The members in probing order; those before `#next` were probed in this pass. Dead members are skipped. */
  readonly #order: Member[] = [];
  #next = 0;
  /** Number of probes made in the current round-robin pass over the members. */
  #turns = 0;
  /** Returns a uniformly distributed random integer in [0, n). */
  readonly #randomBelow: (n: number) => number;

  constructor(randomBelow: (n: number) => number) {
    this.#randomBelow = randomBelow;
  }

  /** Number of members in the probe order, including dead members. */
  get size(): number {
    return this.#order.length;
  }

  /**
   * Inserts a new live member at a random position in the rest of the current pass. Once the pass has made `live`
   * probes, new members wait for the next pass. Otherwise fast joins would starve the existing members of probes.
   *
   * @param live number of live members, including this node.
   */
  add(member: Member, live: number): void {
    if (member.inProbeOrder) return;
    member.inProbeOrder = true;
    const order = this.#order;
    order.push(member);
    if (this.#turns < live) swap(order, this.#next + this.#randomBelow(order.length - this.#next), order.length - 1);
    else swap(order, this.#next++, order.length - 1);
  }

  /** Returns the next member to probe, or undefined if there is none. `live` is the number of live members. */
  next(live: number): Member | undefined {
    const order = this.#order;
    if (order.length > 2 * live + goneSlack) this.#dropGone();
    for (let lap = 0; lap < 2; lap++) {
      while (this.#next < order.length) {
        const member = order[this.#next++] as Member;
        if (!member.live) continue;
        this.#turns++;
        return member;
      }
      this.#next = 0;
      this.#turns = 0;
      this.#dropGone();
      shuffle(order, this.#randomBelow);
    }
    return undefined;
  }

  #dropGone(): void {
    const order = this.#order;
    let kept = 0;
    let passed = 0;
    for (let i = 0; i < order.length; i++) {
      const member = order[i] as Member;
      if (!member.live) {
        member.inProbeOrder = false;
        continue;
      }
      if (i < this.#next) passed++;
      order[kept++] = member;
    }
    order.length = kept;
    this.#next = passed;
  }
}
