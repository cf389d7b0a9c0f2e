import { runApp } from "@pipit/nodes";
import { serveStorePage } from "./serve-page.ts";
import { startStore } from "./start-store.ts";
import { breakAndCompare } from "./trial.ts";

/* The command line. See README.md. */

await runApp({
  title: "A database on every node, kept in sync.",
  name: "store",
  start: startStore,
  servePage: serveStorePage,
  async check(store) {
    let passed = true;
    for await (const { what, ok, ms } of breakAndCompare(store)) {
      console.log(`${ok ? "yes" : "NO "} ${what}, after ${Math.round(ms)} ms`);
      passed &&= ok;
    }
    return passed;
  },
});
