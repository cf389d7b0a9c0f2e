// `#node-event-loop` outside of web pages.
import type { EventLoop } from "./event-loop.ts";

type FindBuiltin = (id: string) => unknown;
type NodeProcess = Pick<EventLoop, "nextTick"> & { hrtime(): [number, number] };

/** Node's `process`. Jest's copy has fake functions, marked by a `clock`, if fake timers were enabled before the import. */
function realProcess(findBuiltin: FindBuiltin): NodeProcess {
  const given = findBuiltin("node:process") as NodeProcess;
  if (!("clock" in given.nextTick || "clock" in given.hrtime)) return given;
  return (findBuiltin("node:vm") as { runInThisContext(code: "process"): NodeProcess }).runInThisContext("process");
}

/** Node's own timer functions and clock. Undefined in a runtime without Node's modules. */
export function nodeEventLoop(findBuiltin: FindBuiltin): EventLoop | undefined {
  const timers = findBuiltin("node:timers") as EventLoop | undefined;
  if (timers === undefined) return undefined;
  const { setTimeout, clearTimeout, setImmediate, clearImmediate } = timers;
  const { hrtime, nextTick } = realProcess(findBuiltin);
  function now(): number {
    // Not `performance.now()`, whose first use loads a dozen Node modules: 0.8 ms and 0.9 MiB.
    const [seconds, nanoseconds] = hrtime();
    return seconds * 1000 + nanoseconds / 1_000_000;
  }
  return { setTimeout, clearTimeout, setImmediate, clearImmediate, nextTick, now };
}
