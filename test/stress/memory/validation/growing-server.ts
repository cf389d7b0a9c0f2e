/** A server with default options whose schemas make new ones at every level. */
import { createServer, i32, service, tcp, unary } from "pipit";
import { http } from "pipit/http";
import * as z from "zod";
import { reportToParent } from "../report-to-parent.ts";

const columns = (length = 10): z.ZodRawShape =>
  Object.fromEntries(Array.from({ length }, (_, i) => [`column${i}`, z.string().min(1).optional()]));

const getters = (): z.ZodType =>
  z.object({
    ...columns(),
    get left() {
      return getters().optional();
    },
    get right() {
      return getters().optional();
    },
  });

const lazy = (): z.ZodType =>
  z.lazy(() => z.object({ ...columns(), left: lazy().optional(), right: lazy().optional() }));

const chain = (): z.ZodType => z.object({ ...columns(55), left: z.lazy(chain).optional() });

const ofLevels = (levels: number): z.ZodType => {
  const inner = (): z.ZodType => ofLevels(levels - 1).optional();
  return z.object(levels === 0 ? {} : { left: inner(), right: inner(), not: inner() });
};

const factories: Readonly<Record<string, () => z.ZodType>> = {
  getters,
  lazy,
  chain,
  "eight levels": () => ofLevels(8),
};
const Trees = service("test.Trees", { save: unary((factories[process.argv[2] as string] as () => z.ZodType)(), i32) });
// On a busy machine, one validation can outlast the default wait for a ping, or make the server shed the next call.
const server = createServer({ overloadProtection: false, limits: { keepaliveTimeoutMs: 600_000 } });
reportToParent(
  (await server.handle(Trees, { save: () => 1 }).listen({ host: "127.0.0.1", transport: [tcp(), http()] })).port,
);
