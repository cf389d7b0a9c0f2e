/** Measures the memory of this process. V8 counts the bytes, so no copy goes unseen. */
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import zlib from "node:zlib";
import { SlabPool } from "@pipit/connection/internal";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

/** The memory that survives a garbage collection. */
export interface Memory {
  readonly bufferBytes: number;
  readonly heapBytes: number;
}

/** Counts the messages in the thread pool, whose native memory V8 does not see. */
export const compressions = { running: 0, most: 0 };

for (const name of ["gzip", "deflate", "zstdCompress"].filter((known) => known in zlib)) {
  const compress = zlib[name as "gzip"];
  const value = (input: Uint8Array, options: zlib.ZlibOptions, done: zlib.CompressCallback): void => {
    compressions.most = Math.max(compressions.most, ++compressions.running);
    compress(input, options, (error, output) => {
      compressions.running--;
      done(error, output);
    });
  };
  Object.defineProperty(zlib, name, { value });
}

const pools = new Set<SlabPool>();
// oxlint-disable-next-line typescript/unbound-method -- it is called with its pool
const { give } = SlabPool.prototype;
SlabPool.prototype.give = function (slab): void {
  pools.add(this);
  give.call(this, slab);
};

/** Drops the idle write buffers, which have a fixed bound of their own and would hide a leak of that size. */
function emptyPools(): void {
  for (const pool of pools) {
    for (let bytes = 1024; bytes <= 2 ** 23; bytes *= 2) while (pool.findLong(bytes) !== undefined);
    pool.takeLarge();
    pool.takeLarge();
  }
}

/** Collects garbage, and returns what is left. */
export async function measureMemory(): Promise<Memory> {
  collectGarbage();
  // Node releases the buffers of collected native objects in a later turn.
  await setImmediate();
  emptyPools();
  // The second collection waits until the buffers of the first are freed.
  collectGarbage();
  collectGarbage();
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return { bufferBytes: arrayBuffers, heapBytes: heapUsed };
}
