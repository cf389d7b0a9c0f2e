// `npm run bench -- container [--only grpc,native,zod] [--quick]`: the peak memory of a server whose 300 methods all get busy at once, with
// the manual's settings for 512 MB. Each server runs alone, and may use every core. Needs Go, except with `--quick`.
import { type ManyServer, startMany } from "./realistic/many/setup.ts";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { options } from "./support/options.ts";

/** Each method gets 5,000 calls until Pipit compiles its codecs, and 4,000 more until V8 optimizes them. */
const calls = options.quick ? 3000 : 2_700_000;
const grpc: ManyServer = {
  system: "Pipit",
  container: true,
  unpinned: true,
  nodeFlags: ["--max-old-space-size=275", "--max-semi-space-size=1"],
};
const native: ManyServer = { ...grpc, protocol: "native" };
const servers: Readonly<Record<string, ManyServer>> = { grpc, native, zod: { ...native, zod: true } };

console.log(machineLine());
for (const name of choose(options.only, Object.keys(servers))) {
  const side = await startMany(servers[name] as ManyServer, "uniform");
  await side.run(calls);
  console.log(`${name}: ${side.peakMiB().toFixed(0)} MiB after ${calls} calls`);
  await side.verify?.(calls);
  side.stop();
}
