import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { CalendarCommand } from "./programs/calendar.ts";
import { Releases } from "./releases.ts";
import { peer } from "./sources.ts";

/* The earlier release knows a Temporal value only as its text. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());
const [earlier, today] = [await releases.start(peer, "calendar"), await releases.start("today", "calendar")];
const send = (program: typeof today, command: CalendarCommand): Promise<unknown> => program.request(command);

for (const declares of ["text", "class"] as const) {
  test(`${peer} exchanges text with a field of ${declares}, and stores the same digest for a retry`, async () => {
    const earlierServer = String(await send(earlier, { role: "server", declares: "text" }));
    const todaysServer = String(await send(today, { role: "server", declares }));
    const type = declares === "text" ? "string" : "object";
    // Only a value without a declared type has a tag in JSON, and the earlier release refuses that.
    const untyped = { untypedNative: "string", untypedFetch: "$temporal" };
    assert.deepEqual(await send(today, { role: "caller", declares, target: earlierServer }), {
      native: type,
      fetch: type,
      ...untyped,
    });
    assert.deepEqual(await send(earlier, { role: "caller", declares: "text", target: todaysServer }), {
      native: "string",
      fetch: "string",
      ...untyped,
    });
    await send(today, { role: "caller", declares, target: todaysServer });
    const digests = [await send(earlier, { role: "digests" }), await send(today, { role: "digests" })].flat();
    assert.match(String(digests[0]), /^[\da-f]{64}$/);
    assert.deepEqual(digests, Array(6).fill(digests[0]));
  });
}
