import type { Registry } from "pipit";
import { ChangeSignal } from "@pipit/nodes/change-signal";
import { Process } from "../contracts/index.ts";

/** An instance in the registry. */
export interface SeenInstance {
  readonly id: string;
  readonly address: string;
  readonly state: string;
}

/** All instances of the demo, as this process sees them by gossip. */
export class InstanceWatch {
  #seen: readonly SeenInstance[] = [];
  readonly #changes = new ChangeSignal();
  readonly #ended: Promise<void>;

  constructor(registry: Registry, signal: AbortSignal) {
    this.#ended = this.#follow(registry, signal);
  }

  get instances(): readonly SeenInstance[] {
    return this.#seen;
  }

  /** Resolves with true when `holds` returns true for the instance (undefined if it is gone), or with false after `timeoutMs`. */
  async until(id: string, holds: (seen: SeenInstance | undefined) => boolean, timeoutMs: number): Promise<boolean> {
    const endMs = performance.now() + timeoutMs;
    while (!holds(this.#seen.find((each) => each.id === id))) {
      const leftMs = endMs - performance.now();
      if (leftMs <= 0) return false;
      await this.#changes.wait(leftMs);
    }
    return true;
  }

  /** Resolves when it has stopped watching. */
  async end(): Promise<void> {
    await this.#ended;
  }

  async #follow(registry: Registry, signal: AbortSignal): Promise<void> {
    for await (const { instances } of registry.watch(Process.name, { signal })) {
      this.#seen = instances.map(({ id, host, port, state }) => ({ id, address: `${host}:${port}`, state }));
      this.#changes.changed();
    }
  }
}
