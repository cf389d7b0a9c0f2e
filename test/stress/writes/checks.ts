import type { Call, Environment } from "./environment.ts";
import { type Behavior, repeating, type Scenario } from "./scenario.ts";

/** The guarantees that a finished simulation has broken. There are no exceptions. */
export function failuresOf({ calls, scenario }: Environment): string[] {
  return calls.flatMap((call) =>
    [...checkEnd(call), ...checkRuns(call, scenario), ...checkItems(call)].map((text) => `call ${call.id}: ${text}`),
  );
}

/** Whether a call has a stream of requests. */
export function isUpload({ write: { method } }: Call): boolean {
  return method === "upload" || method === "sync" || method === "chat";
}

function* checkEnd({ result, runs }: Call): Iterable<string> {
  if (result === undefined) yield "it never settles";
  else if ("error" in result && result.error.handled === "no" && runs.length > 0)
    yield 'it has run despite handled: "no"';
}

function* checkRuns({ runs, write: { method, strategy } }: Call, { interceptors }: Scenario): Iterable<string> {
  const lasting = runs.filter(({ lasts }) => lasts);
  const isBroadcast = strategy === "broadcast" && (method === "charge" || method === "post");
  const isRepeated = lasting.length > (isBroadcast ? new Set(lasting.map(({ server }) => server)).size : 1);
  if (!isRepeated || method === "put" || method === "sync") return;
  if (method === "charge") yield "a once handler runs twice";
  else if (!interceptors.some((behavior) => (repeating as readonly Behavior[]).includes(behavior)))
    yield "the client repeats a write that may have run";
}

function* checkItems(call: Call): Iterable<string> {
  if (!isUpload(call)) return;
  const { result, runs, write } = call;
  for (const { items } of runs) {
    const isWhole = items?.length === write.itemCount && items.every((value, index) => value === index);
    if (items !== undefined && !isWhole) yield `a handler takes a partial stream for a whole one: [${items.join()}]`;
  }
  if (result !== undefined && "reply" in result && result.reply?.value !== write.itemCount)
    yield "an upload succeeds without all its items";
}
