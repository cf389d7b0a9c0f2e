import { runApp } from "@pipit/nodes";
import { serveCachePage } from "./serve-page.ts";
import { startCache } from "./start-cache.ts";
import { readAfterWrites, readCold } from "./trial.ts";

/* The command line. See README.md. */

await runApp({
  title: "A cache in front of a database, never stale.",
  name: "cache",
  options: { postgres: "address of a PostgreSQL database, postgres://… (default: a temporary SQLite file)" },
  start: ({ postgres }) => startCache(postgres),
  keepsData: ({ postgres }) => postgres !== undefined,
  servePage: serveCachePage,
  async check({ nodes }) {
    const cold = await readCold(nodes);
    console.log(`${cold.reads} simultaneous reads of a new key: ${cold.loads} read of the database`);
    const { reads, stale } = await readAfterWrites({ nodes }, 150, console.log);
    console.log(`${stale} of ${reads} reads after an acknowledged write were stale`);
    return cold.loads === 1 && stale === 0;
  },
});
