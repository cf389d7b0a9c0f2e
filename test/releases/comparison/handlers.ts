import { clientStream, RpcError, service, string, u32, unary } from "pipit";
import { type Program, replyOrCode } from "./program.ts";
import { simulated } from "./simulation.ts";

const Roles = service("compared.Roles", { check: unary(string, string) });
const Shop = service("compared.Guarded", { buy: unary(string, string) });
const Files = service("compared.Files", { upload: clientStream(u32, u32) });

const nestedAuthorize = simulated(async (simulation) => {
  const backend = await simulation.serve("internal-roles", Roles, {
    check(item) {
      if (item === "forbidden") throw new RpcError("permission_denied", "No such role");
      return item;
    },
  });
  const roles = simulation
    .connect(["internal-roles"])
    .use((request, next) => {
      if (request.streaming || request.message !== "limited") return next(request);
      throw new RpcError("resource_exhausted", "Too many checks", { retryAfterMs: 700 });
    })
    .service(Roles);
  let [role, reports] = ["", 0];
  await simulation.serve(
    "shop",
    Shop,
    { buy: (item) => item },
    { authorize: async () => void (await roles.check(role, { timeoutMs: 5000 })), onError: () => void reports++ },
  );
  const shop = simulation.connect(["shop"], { retries: false }).service(Shop);
  const errorFor = (asked: string): Promise<RpcError> => {
    role = asked;
    return shop.buy("tea").catch((error: unknown) => error) as Promise<RpcError>;
  };
  const [denial, limit] = [await errorFor("forbidden"), await errorFor("limited")];
  await backend.close();
  reports = 0;
  const outage = await errorFor("buyer");
  return {
    codes: [denial.code, limit.code, outage.code],
    "the retry delay": limit.retryAfterMs,
    "a denial has its reason": denial.message.includes("No such role"),
    "a denial hides the target": !denial.message.includes("internal-roles"),
    "an outage hides the target": !outage.message.includes("internal-roles"),
    "an outage reaches onError": reports > 0,
  };
});

const endedUpload = simulated(async (simulation) => {
  const loops: Promise<number | string>[] = [];
  async function count(chunks: AsyncIterable<number>): Promise<number> {
    let total = 0;
    for await (const chunk of chunks) total += chunk;
    return total;
  }
  const server = await simulation.serve("files", Files, {
    upload(chunks) {
      const counted = count(chunks);
      loops.push(replyOrCode(counted));
      return counted;
    },
  });
  const timeOut = (): Promise<never> =>
    simulation.sleep(1000).then(() => Promise.reject(new RpcError("deadline_exceeded", "Too slow")));
  server.use((request, next) => Promise.race([next(request), timeOut()]));
  async function* withPause(ms: number): AsyncGenerator<number> {
    yield 1;
    await simulation.sleep(ms);
    yield 1;
  }
  const { upload } = simulation.connect(["files"]).service(Files);
  const results = [await replyOrCode(upload(withPause(10))), await replyOrCode(upload(withPause(2000)))];
  const [complete, ended] = await Promise.all(loops);
  return { results, "the loop of a complete upload": complete, "the loop of an ended upload": ended };
});

const inheritedMethods = simulated(async (simulation) => {
  const Assets = service("compared.Assets", { toString: unary(string, string), valueOf: unary<string, unknown>() });
  class Handlers {
    readonly password = "secret";

    toString(): string {
      return "own";
    }
  }
  await simulation.serve("assets", Assets, new Handlers());
  const assets = simulation.connect(["assets"]).service(Assets);
  return {
    "with a handler": await replyOrCode(assets.toString("")),
    "without a handler": await replyOrCode(assets.valueOf("")),
  };
});

/** Programs about what reaches a handler, and what its caller learns. */
export const handlerPrograms: Readonly<Record<string, Program>> = {
  "a call that fails inside authorize": nestedAuthorize,
  "an upload that an interceptor ends": endedUpload,
  "methods that are named like those of Object.prototype": inheritedMethods,
};
