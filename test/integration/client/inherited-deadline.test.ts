// The hint in the error of a call that outlives its handler, and then reaches the deadline that it has inherited.
import assert from "node:assert/strict";
import { detached, RpcError, service, string, unary } from "pipit";
import { never } from "../../../packages/conformance/test/guarantees/4-retries.ts";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { type MakeWorld, type World, worlds } from "../../../packages/conformance/test/support/world.ts";

const Shop = service("test.Shop", { signUp: unary(string, string) });
const Mail = service("test.Mail", { send: unary(string, string) });

interface Scenario {
  readonly timeoutMs?: number;
  readonly isAwaited?: boolean;
  readonly isDetached?: boolean;
  readonly send?: () => Promise<string>;
}

/** Returns the message with which a nested call times out. Its parent has 3 s. */
async function timeoutMessage(world: World, scenario: Scenario): Promise<string> {
  const { timeoutMs = 5000, isAwaited, isDetached, send = never } = scenario;
  const mail = world.client(await world.listen(world.server().handle(Mail, { send }))).service(Mail);
  const failed = deferred<RpcError>();
  const start = (): Promise<void> => failure(mail.send("", { timeoutMs })).then(failed.resolve);
  const server = world.server().handle(Shop, {
    async signUp() {
      const sending = isDetached ? detached(start) : start();
      if (isAwaited) await sending;
      return "ok";
    },
  });
  const shop = world.client(await world.listen(server)).service(Shop);
  await world.run(Promise.allSettled([shop.signUp("", { timeoutMs: 3000 })]));
  const { code, message } = await world.run(failed.promise);
  assert.equal(code, "deadline_exceeded");
  return message;
}

const withoutHint: Readonly<Record<string, Scenario>> = {
  "its handler waits for it": { isAwaited: true },
  "it is detached": { isDetached: true },
  "its own timeout is shorter": { timeoutMs: 1000 },
  "its server reports another timeout": { send: () => Promise.reject(new RpcError("deadline_exceeded", "Slow")) },
};

holdsEverywhere(
  (it) => {
    it("a background call that reaches its parent's deadline names detached", async (world) => {
      assert.match(await timeoutMessage(world, {}), /the deadline of the parent call.*detached\(\)/);
    });

    for (const [condition, scenario] of Object.entries(withoutHint)) {
      it(`a nested call's timeout does not name detached if ${condition}`, async (world) => {
        assert.doesNotMatch(await timeoutMessage(world, scenario), /detached/);
      });
    }
  },
  { "simulated network": worlds["simulated network"] as MakeWorld },
);
