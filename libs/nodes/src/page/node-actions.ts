import { RpcError } from "pipit";
import type { RunningNode } from "../start-nodes.ts";
import { action, ActionError } from "./action.ts";
import type { NodeLook, nodeMethods } from "./contract.ts";
import type { Journal } from "./journal.ts";

/** Finds a node by its name. @throws RpcError `not_found` */
export function nodeOf(nodes: readonly RunningNode[], id: string): RunningNode {
  const node = nodes.find((each) => each.id === id);
  if (node === undefined) throw new RpcError("not_found", `There is no node ${JSON.stringify(id)}`);
  return node;
}

type NodeHandler = (request: { readonly node: string }) => Promise<Record<string, never>>;

/** Implements {@link nodeMethods}, and logs each action. */
export function nodeHandlers(
  nodes: readonly RunningNode[],
  journal: Journal,
): Record<keyof typeof nodeMethods, NodeHandler> {
  const handler = (result: string, run: (node: RunningNode) => unknown): NodeHandler =>
    action(async (request) => {
      const node = nodeOf(nodes, request.node);
      try {
        await run(node);
      } catch (error) {
        throw new ActionError((error as Error).message);
      }
      journal.add(`${node.id} ${result}`);
    });
  return {
    kill: handler("was killed", ({ process }) => process.kill()),
    freeze: handler("is frozen", ({ process }) => process.freeze()),
    partition: handler("is partitioned from the other nodes", (node) => node.partition()),
    recover: handler("is running again", (node) => node.recover()),
  };
}

/** A node's name and state, as a page shows them. */
export function lookOf({ id, process: { state }, isPartitioned }: RunningNode): NodeLook {
  if (state === "running") return { id, look: isPartitioned ? "partitioned" : "running" };
  return { id, look: state === "frozen" || state === "starting" ? state : "killed" };
}
