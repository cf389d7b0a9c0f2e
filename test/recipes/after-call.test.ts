// The manual's recipe that bills a stopped answer, as printed.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { collect } from "../../packages/conformance/test/support/outcome.ts";
import { connect, listen, type Untyped } from "./support.ts";
import { wholeProgram } from "./whole-program.ts";

interface Usage {
  readonly user: string;
  readonly words: number;
}

const recipe = wholeProgram("billing.ts", codeBlock("docs/calling-services.md", "afterCall(context"));
const longQuestion = "word ".repeat(1000);

/** Starts the recipe's servers without its client, and collects what it bills. */
async function startRecipe(t: TestContext, bills: Usage[]) {
  const { server, billing, billingServer, sessions, Chat } = await importCode<Untyped>(
    replaced(recipe, /^const client = [^]*/m, ""),
    {
      given: { console: { log: (usage: Usage) => bills.push(usage) } },
      exports: ["server", "billing", "billingServer", "sessions", "Chat"],
    },
  );
  sessions.set("other secret", "Bob");
  const chat: Untyped = connect(t, await listen(t, server)).service(Chat);
  t.after(() => billing.close());
  t.after(() => billingServer.close());
  return { server, ask: (session: string, question: string) => chat.answer(question, { metadata: { session } }) };
}

test("work after a call: the program bills the stopped answer before it ends", async () => {
  const bills: Usage[] = [];
  await importCode(recipe, { given: { console: { log: (usage: Usage) => bills.push(usage) } } });
  // On a slow machine, more words may be written before the cancellation arrives.
  assert.match(JSON.stringify(bills), /^\[\{"user":"Ada","words":[123]\}\]$/);
});

test("work after a call: a stopped and a whole answer are each billed once, to their own user", async (t) => {
  const bills: Usage[] = [];
  const { server, ask } = await startRecipe(t, bills);
  const stop = async (): Promise<void> => {
    for await (const _ of ask("secret", longQuestion)) break;
  };
  await Promise.all([stop(), collect(ask("other secret", "one two")), collect(ask("wrong", "one"))]);
  await server.close();
  const [ada, ...others] = bills.toSorted((a, b) => a.user.localeCompare(b.user));
  assert.equal(ada?.user, "Ada");
  assert.ok(ada.words >= 1 && ada.words < 1000);
  assert.deepEqual(others, [{ user: "Bob", words: 2 }]);
});

test("work after a call: an answer that a restart cuts off is billed before the server has closed", async (t) => {
  const bills: Usage[] = [];
  const first = await startRecipe(t, bills);
  const answer = first.ask("secret", longQuestion);
  await answer.next();
  const rest = collect(answer);
  await first.server.close({ graceMs: 1 });
  assert.equal(bills.length, 1);
  const { items, error } = await rest;
  assert.equal(error?.code, "unavailable");
  assert.ok((bills[0]?.words ?? 0) >= 1 + items.length);

  const second = await startRecipe(t, bills);
  await collect(second.ask("secret", "one"));
  await second.server.close();
  assert.deepEqual(bills.slice(1), [{ user: "Ada", words: 1 }]);
});
