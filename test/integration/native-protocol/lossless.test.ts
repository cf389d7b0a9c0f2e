import assert from "node:assert/strict";
import { test } from "node:test";
import {
  i32,
  implicit,
  message,
  openEnumeration,
  optional,
  service,
  string,
  timestamp,
  uint64,
  unary,
  union,
} from "pipit";
import { type MakeWorld, worlds } from "../../../packages/conformance/test/support/world.ts";

const common = { id: implicit(uint64), at: optional(timestamp) };
const Older = message({
  ...common,
  status: implicit(openEnumeration({ none: 0 })),
  payment: optional(union({ card: string })),
});
const Newer = message({
  ...common,
  status: implicit(openEnumeration({ none: 0, paid: 1 })),
  payment: optional(union({ card: string, points: i32 })),
  note: implicit(string),
});

test("two versions of a generated contract call each other, and keep enum numbers but no unknown fields", async (t) => {
  const world = (Object.values(worlds)[0] as MakeWorld)();
  t.after(() => world.end());
  const server = world.server().handle(service("a.Orders", { echo: unary(Older, Older) }), { echo: (order) => order });
  const orders = world.client(await world.listen(server)).service(service("a.Orders", { echo: unary(Newer, Newer) }));
  const kept = { status: "paid" } as const;
  const $unknown = Uint8Array.of(8, 1);
  const reply = orders.echo({
    ...kept,
    $unknown,
    id: 7,
    at: new Date(1),
    payment: { type: "points", value: 1 },
    note: "a",
  });
  assert.deepEqual(await world.run(reply), { ...kept, id: 7n, at: { seconds: 0n, nanos: 1_000_000 }, note: "" });
  // @ts-expect-error: a misspelt field does not compile either
  await assert.rejects(world.run(orders.echo({ id: 1, staus: "paid" })), /Did you mean "status"/);
});
