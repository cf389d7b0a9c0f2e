import assert from "node:assert/strict";
import { run } from "../../../../tooling/run.ts";

/** Asserts that a program exits by itself with an open watch, and not in the middle of an `await`. */
export async function assertExits(entry: string, factory: string, options: object): Promise<void> {
  const program = `
    import { ${factory} } from "${entry}";
    const registry = ${factory}(${JSON.stringify(options)});
    const lease = await registry.register({ id: "a", service: "exits", host: "127.0.0.1", port: 1 });
    await registry.watch("exits")[Symbol.asyncIterator]().next();
    await new Promise((resolve) => setTimeout(resolve, 300));
    await lease.drain();
    console.log("done");`;
  const flags = ["--conditions=pipit-source", "--import", "tsx", "--input-type=module", "--eval", program];
  const { ok, output } = await run(process.execPath, flags);
  assert.deepEqual([ok, output.trim()], [true, "done"]);
}
