import { EventEmitter, once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
// Not by name, since releases before 1.6 load this file too, and lack `afterCall` and `callLog`.
import * as pipit from "pipit";
import { type Program, replyOrCode } from "./program.ts";
import { overSockets } from "./sockets.ts";

const { RpcError, service, string, unary } = pipit;
const Reports = service("compared.Reports", { build: unary(string, string) });

const workAfterCalls = overSockets(Reports, (server) => {
  const steps: string[] = [];
  const events = new EventEmitter();
  const caller = new AbortController();
  server.handle(Reports, {
    async build(name, context) {
      pipit.afterCall(context, () => Promise.reject(new Error("The audit failed")));
      pipit.afterCall(context, async ({ code, signal }) => {
        steps.push(`after ${name}: ${code ?? "ok"}, aborted: ${signal.aborted}`);
        const closing = once(events, "closing");
        events.emit("started");
        await closing;
        await nextTurn();
        steps.push(`billed ${name}`);
      });
      if (name === "missing") throw new RpcError("not_found", "No such report");
      if (name === "abandoned") {
        caller.abort();
        await once(context.signal, "abort");
        await nextTurn();
      }
      steps.push(`built ${name}`);
      return name;
    },
  });
  return async (reports) => {
    const results: string[] = [];
    for (const name of ["sales", "missing", "abandoned"]) {
      const started = once(events, "started");
      results.push(await replyOrCode(reports.build(name, { signal: caller.signal })));
      await started;
    }
    const closed = server.close();
    events.emit("closing");
    await closed;
    return { results, "steps until the server has closed": [...steps] };
  };
});

/** The format of a line may change, so this observes only which facts each line has. */
const loggedCalls = overSockets(Reports, (server) => {
  const facts = ["server", "client", "Reports", "build", "not_found", "sales", "s3cret", "No such report"];
  server.handle(Reports, {
    build(name) {
      if (name === "missing") throw new RpcError("not_found", "No such report");
      return name;
    },
  });
  return async (reports) => {
    async function linesWith(options: pipit.CallLogOptions): Promise<string[]> {
      const lines: string[] = [];
      const { log } = console;
      console.log = (line: string) => void lines.push(facts.filter((fact) => line.includes(fact)).join());
      const observer = pipit.callLog(options);
      const stop = pipit.observeProcess(observer);
      try {
        const logged = observer.wrap(reports);
        const metadata = { authorization: "s3cret" };
        for (const name of ["sales", "missing"]) await replyOrCode(logged.build(name, { metadata }));
        await nextTurn();
        return lines.sort();
      } finally {
        stop();
        console.log = log;
      }
    }
    return { "by default": await linesWith({}), "with errorText": await linesWith({ errorText: true }) };
  };
});

/** Programs about `afterCall` and `callLog`. */
export const endedCallPrograms: Readonly<Record<string, Program>> = {
  "work after calls": workAfterCalls,
  "logged calls": loggedCalls,
};
