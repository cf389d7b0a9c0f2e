import { service, u32, unary } from "pipit";
import { createTransport, seededRandom } from "pipit/testing";
import { type Program, replyOrCode } from "./program.ts";
import { simulatedOver } from "./simulation.ts";

const Reports = service("compared.Reports", { create: unary(u32, u32) });

/** Programs about load shedding. It does not depend on the protocol, so they use only one. */
export const overloadPrograms: Readonly<Record<string, Program>> = {
  "a slow report that many users leave": {
    native: simulatedOver(createTransport, async (simulation) => {
      await simulation.serve("reports", Reports, { create: (ms) => simulation.sleep(ms).then(() => ms) });
      const reports = simulation.connect(["reports"], { retries: false }).service(Reports);
      const random = seededRandom(3);
      const share = (): number => random.u32() / 2 ** 32;
      const patient: Promise<number | string>[] = [];
      // Nothing queues. The report takes 24 s at first and 20 s later, unless it is cached.
      for (let count = 0; count < 375; count++) {
        const ms = share() < 0.05 ? 20 : Math.min(24_000, Math.max(20_000, 26_000 - 26 * count));
        const leave = new AbortController();
        const result = replyOrCode(reports.create(ms, { timeoutMs: Infinity, signal: leave.signal }));
        if (share() < 0.4) simulation.clock.after(8_000 + 12_000 * share(), () => leave.abort());
        else patient.push(result);
        await simulation.sleep(800 * share());
      }
      return { "all who wait are served": (await Promise.all(patient)).every((result) => typeof result === "number") };
    }),
  },
};
