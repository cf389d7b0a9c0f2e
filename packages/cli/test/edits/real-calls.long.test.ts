// Real calls are the oracle of `pipit check`: a client of the old contract calls a server of the new one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { bool, optional, service, struct, unary } from "pipit";
import { failsCheck } from "../../src/snapshot/finding.ts";
import { findingsOf } from "../snapshot/findings-of.ts";
import { assertSearch } from "./assert-search.ts";
import { routes } from "./deployment.ts";
import { drawsOf } from "./draws.ts";
import { excuseFor, type Harm } from "./excuses.ts";
import { assertHandwrittenSearch } from "./handwritten/search.ts";
import type { Enum, Field, Library, Struct, Type } from "./model.ts";
import type { History } from "./random-edits.ts";
import { RandomTypes, text } from "./random-types.ts";
import { runTrials } from "./search.ts";
import { type Part, sourceOf } from "./source-code.ts";
import { type Trial, trialOf } from "./verdict.ts";

const parts = ["request", "reply", "error"] as const;
const structOf = (...members: Field[]): Struct => ({ kind: "struct", mode: "object", members });
const fieldOf = (name: string, of: Type, id = 1): Field => ({
  id,
  name,
  of,
  presence: "optional",
  defaultIndex: 0,
  aliases: [],
});

function enumOf(...names: string[]): Enum {
  return { kind: "enum", members: names.map((name, id) => ({ id, name })), fallbackId: 0 };
}

/** The trial of an edit that must have no break. */
function trialFor(edit: Pick<History, "seed" | "library" | "part" | "old" | "now">): Trial {
  return trialOf({ ...edit, edits: [], retired: [], skipped: [] }) ?? assert.fail(sourceOf(edit.now, edit.library));
}

test("no edit that passes the check fails a call or changes a value", async (t) => {
  await assertSearch(t, 1, 400);
});

test("in handwritten files, exports keep every number, and no edit that passes the check does harm", async (t) => {
  await assertHandwrittenSearch(t, 1, 200);
});

test("an optional field may come or go, and an enum with a fallback may gain a value, at any depth", () => {
  for (let seed = 1; seed <= 60; seed++) {
    const draws = drawsOf(seed);
    const [library, part] = [draws.pick<Library>(["codec", "zod"]), draws.pick<Part>(parts)];
    const random = new RandomTypes(draws, library);
    const wrappers = Array.from({ length: draws.below(4) }, () => random.wrapper(text));
    const nest = (inner: Type): Type => wrappers.reduce((of, wrapper) => ({ ...wrapper, of }), inner);
    const kept = random.field(1, []);
    const [smaller, larger] = [structOf(kept), structOf(kept, fieldOf("extra", random.type(1)))];
    const edits = [
      [smaller, larger],
      [larger, smaller],
      [enumOf("other", "a"), enumOf("other", "a", "b")],
    ] as const;
    for (const [old, now] of edits) {
      const { snapshot, grpc, thrift } = trialFor({ seed, library, part, old: nest(old), now: nest(now) });
      assert.deepEqual(
        [snapshot, grpc, thrift].flatMap((verdict) => verdict?.failures ?? []),
        [],
        `seed ${seed}`,
      );
    }
  }
});

test("if the check passes a change of idempotency, no call fails", async () => {
  const type = structOf(fieldOf("ok", { kind: "leaf", codec: "p.bool", values: [true] }));
  const [request, reply] = [struct({ ok: optional(bool) }), struct({ ok: bool })];
  const methods = (["none", "safe", "idempotent", "once"] as const).map((idempotency) =>
    unary(request, reply, { idempotency }),
  );
  const trials = methods
    .flatMap((old) => methods.map((now) => ({ old, now })))
    .filter(({ old, now }) => !findingsOf(old, now).some(failsCheck))
    .map(
      ({ old, now }, seed): Trial => ({
        ...trialFor({ seed, library: "codec", part: "request", old: type, now: type }),
        old: service(`S${seed}`, { run: old }),
        now: service(`S${seed}`, { run: now }),
        grpc: undefined,
        thrift: undefined,
      }),
    );
  assert.deepEqual(
    (await runTrials(trials)).flatMap(({ missed }) => missed),
    [],
  );
});

test("the search sees a lost value on each route, if the check does not", async () => {
  const [old, now] = [structOf(fieldOf("note", text)), structOf(fieldOf("memo", text))];
  const trials = parts.map((part, seed): Trial => {
    const { snapshot, grpc, thrift, ...trial } = trialFor({ seed, library: "codec", part, old, now });
    const passed = { failures: [] };
    return {
      ...trial,
      snapshot: { ...snapshot, ...passed },
      grpc: grpc && { ...grpc, ...passed },
      thrift: thrift && { ...thrift, ...passed },
    };
  });
  for (const { missed } of await runTrials(trials)) assert.equal(missed.length, routes.length, missed.join("\n"));
});

test("the search sees a failed call on each route, if the check does not", async () => {
  const version = (seed: number, part: Part, ...names: string[]): Trial => {
    const type = structOf({
      ...fieldOf("state", { ...enumOf(...names), fallbackId: undefined }),
      presence: "required",
    });
    return trialFor({ seed, library: "codec", part, old: type, now: type });
  };
  const trials = parts.map((part, seed): Trial => {
    const reader = part === "request" ? "now" : "old";
    return { ...version(seed, part, "a", "b", "c", "d"), [reader]: version(seed, part, "a")[reader] };
  });
  for (const { missed } of await runTrials(trials)) assert.equal(missed.length, routes.length, missed.join("\n"));
});

test("a field that is not verified excuses no other field, and nothing unless the check prints that limit", () => {
  const version = (state: Type): Struct => structOf(fieldOf("state", state), fieldOf("note", text, 2));
  const { history, grpc } = trialFor({
    seed: 1,
    library: "zod",
    part: "request",
    old: version(enumOf("a", "b")),
    now: version(text),
  });
  assert.ok(grpc);
  const failure = (path: string): Harm => ({ path, change: undefined, text: "" });
  const excuse = (path: string, verdict = grpc) => excuseFor(failure(path), [failure(path)], history, [verdict]);
  assert.equal(excuseFor(failure(".state"), [], history, [grpc]), undefined, "equal versions do not fail");
  assert.equal(excuse(".state"), "what is not verified");
  assert.equal(excuse(".note"), undefined);
  assert.equal(excuse(".state", { ...grpc, notJudged: "" }), undefined);
});

test("a value that equal versions change is excused only if they change it in the same way", () => {
  const type = structOf(fieldOf("note", text));
  const { history, snapshot } = trialFor({ seed: 1, library: "zod", part: "request", old: type, now: type });
  const arrivedAs = (got: string): Harm => ({
    path: ".note",
    text: "",
    change: { path: ".note", isRequest: true, sent: " A", got, written: text, read: text },
  });
  const excuse = (got: string) => excuseFor(arrivedAs(got), [arrivedAs("A")], history, [snapshot]);
  assert.match(excuse("A") ?? "", /between equal versions/);
  assert.equal(excuse(""), undefined);
});
