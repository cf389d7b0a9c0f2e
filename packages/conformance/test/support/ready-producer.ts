import assert from "node:assert/strict";
import type { World } from "./world.ts";

/** More items than this in one turn of the event loop count as blocking it. Pipit sends at most 4,096. */
const maxItemsPerTurn = 5000;

/** The producer stops after so many items, even if the other call has not been answered. */
const maxItems = 2_000_000;

const minTurns = 3;

type Item = { readonly chunk: Uint8Array };

/**
 * A producer that always has an item. It goes on until timers have run a few times and another call has been answered,
 * or until it has blocked the event loop, so that a failure is an assertion and no hang.
 */
export class ReadyProducer {
  /** The number of items produced so far. */
  count = 0;
  readonly #world: World;
  readonly #startOtherCall: () => Promise<unknown>;
  #otherCall: Promise<unknown> | undefined;
  #awaitsOtherCall: boolean;
  #turns = 0;
  #itemsInTurn = 0;
  #fault: string | undefined;

  constructor(world: World, startOtherCall: () => Promise<unknown>) {
    this.#world = world;
    this.#startOtherCall = startOtherCall;
    // Virtual time stands still while the producer has work, so no reply could cross a simulated link.
    this.#awaitsOtherCall = !world.isVirtual;
  }

  *synchronous(): Generator<Item> {
    while (this.#goesOn()) yield this.#item();
  }

  async *asynchronous(): AsyncGenerator<Item> {
    while (this.#goesOn()) yield this.#item();
  }

  /** Asserts that timers and the other call ran while there were items. */
  async assertFair(): Promise<void> {
    await this.#world.run(Promise.resolve(this.#otherCall));
    if (this.#fault !== undefined) assert.fail(this.#fault);
    assert.ok(this.#turns >= minTurns, "The producer was stopped early");
  }

  /** Many of the shortest items fit into a window, but node:http writes only longer ones without waiting for a turn. */
  #item(): Item {
    return { chunk: new Uint8Array(this.#turns === 0 ? 1 : 64) };
  }

  #goesOn(): boolean {
    this.#otherCall ??= this.#startOtherCall().finally(() => (this.#awaitsOtherCall = false));
    if (this.#itemsInTurn > maxItemsPerTurn) this.#fault = `No timer ran during ${maxItemsPerTurn} items`;
    if (this.count === maxItems) this.#fault = `The other call got no reply during ${maxItems} items`;
    if (this.#fault !== undefined || (this.#turns >= minTurns && !this.#awaitsOtherCall)) return false;
    if (this.#itemsInTurn++ === 0) this.#world.clock.after(0, () => this.#onTurn());
    this.count++;
    return true;
  }

  #onTurn(): void {
    this.#turns++;
    this.#itemsInTurn = 0;
  }
}
