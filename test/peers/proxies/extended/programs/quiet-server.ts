import { setTimeout as sleep } from "node:timers/promises";
import { string, u32 } from "@pipit/codec";
import { serverStream, service } from "@pipit/core";
import { createServer, type Server } from "@pipit/server";

export const Quiet = service("proxies.Quiet", { watch: serverStream(u32, string) });

/** Is quiet for the requested milliseconds before its first item, and again before its second. */
export function quietServer(): Server {
  return createServer({ strict: { except: ["authentication"] } }).handle(Quiet, {
    async *watch(quietMs, { signal }) {
      for (const item of ["first", "second"]) yield await sleep(quietMs, item, { signal });
    },
  });
}
