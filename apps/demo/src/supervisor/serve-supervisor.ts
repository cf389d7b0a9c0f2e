import { WrongState } from "@pipit/nodes";
import { type Context, createServer, type Registry, type Server } from "pipit";
import { type ProcessInfo, Supervisor } from "../contracts/index.ts";
import type { ProcessSupervisor } from "./process-supervisor.ts";

/** Name of the supervisor's process in the cluster. */
export const supervisorId = "supervisor";

/** Serves the supervisor's actions, for clients such as the gateway. */
export async function serveSupervisor(supervisor: ProcessSupervisor, registry: Registry): Promise<Server> {
  type Errors = typeof Supervisor.methods.crash.errors;

  /** Runs an action, and turns the supervisor's errors into those that the contract declares. */
  async function act(
    { id }: { readonly id: string },
    context: Context<Errors>,
    action: (id: string) => ProcessInfo | Promise<ProcessInfo>,
  ): Promise<ProcessInfo> {
    if (supervisor.get(id) === undefined) throw context.error("unknownProcess", { id });
    try {
      return await action(id);
    } catch (error) {
      if (error instanceof WrongState) throw context.error("wrongState", { id, state: error.state });
      throw error;
    }
  }

  function hasCanary(): boolean {
    return supervisor.list().some(({ tag, state }) => tag !== undefined && state !== "crashed" && state !== "stopped");
  }

  let canaryPercent = 0;

  /** A canary that starts again must not get the share of the one that ended. */
  function resetShareWithoutCanary(): void {
    if (!hasCanary()) canaryPercent = 0;
  }

  function revive(id: string): Promise<ProcessInfo> {
    resetShareWithoutCanary();
    return supervisor.revive(id);
  }

  const server = createServer({ id: supervisorId, registry });
  server.handle(Supervisor, {
    list() {
      resetShareWithoutCanary();
      return { processes: supervisor.list(), canaryPercent };
    },
    crash: (request, context) => act(request, context, (id) => supervisor.kill(id)),
    freeze: (request, context) => act(request, context, (id) => supervisor.freeze(id)),
    thaw: (request, context) => act(request, context, (id) => supervisor.thaw(id)),
    drain: (request, context) => act(request, context, (id) => supervisor.drain(id)),
    revive: (request, context) => act(request, context, revive),
    add({ kind, tag }, context) {
      const tagged = supervisor.list().find((info) => tag !== undefined && info.kind === kind && info.tag === tag);
      return tagged === undefined ? supervisor.add(kind, tag) : act(tagged, context, revive);
    },
    setCanaryShare({ percent }, context) {
      if (percent > 0 && !hasCanary()) throw context.error("noCanary", {});
      canaryPercent = percent;
      return {};
    },
  });
  await server.listen();
  return server;
}
