// `#reassembly-pool` in a web page, which receives too few long messages to pay for a pool's code and memory.
import type { ReassemblyPool } from "./reassembly-pool.ts";

/** Gives each message new memory. */
export const reassemblyPool: Pick<ReassemblyPool, keyof ReassemblyPool> = {
  take: (size) => new Uint8Array(size),
  retain: () => false,
  release() {},
};
