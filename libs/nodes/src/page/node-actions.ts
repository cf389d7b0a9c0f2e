import type { RunningNode } from "../start-nodes.ts";
import type { NodeLook } from "./look.ts";
import { ActionError } from "./serve-page.ts";

/** Longest text in an action. */
const maxTextLength = 500;

/** What a button asks for: a type, and texts by name. */
export type PageAction = Readonly<Record<string, string>>;

/** @throws ActionError if the body is no object of texts */
export function parsePageAction(body: string): PageAction {
  let action: unknown;
  try {
    action = JSON.parse(body);
  } catch {
    throw new ActionError("Cannot read the action: expected JSON", 400);
  }
  const isText = (value: unknown): boolean => typeof value === "string" && value.length <= maxTextLength;
  if (typeof action === "object" && action !== null && Object.values(action).every(isText)) return action as PageAction;
  throw new ActionError(
    `Cannot read the action: expected an object of texts of at most ${maxTextLength} characters`,
    400,
  );
}

/** The node that an action names. @throws ActionError if there is none */
export function nodeOf(nodes: readonly RunningNode[], { node: id }: PageAction): RunningNode {
  const node = nodes.find((each) => each.id === id);
  if (node === undefined) throw new ActionError(`There is no node ${JSON.stringify(id)}`, 400);
  return node;
}

/** Breaks or mends a node. Returns what was done, or undefined if the action is none of these. @throws ActionError if it is not possible now */
export async function breakNode(nodes: readonly RunningNode[], action: PageAction): Promise<string | undefined> {
  const { type } = action;
  if (type !== "kill" && type !== "freeze" && type !== "cut" && type !== "mend") return undefined;
  const node = nodeOf(nodes, action);
  try {
    if (type === "kill") {
      node.process.crash();
      return `${node.id} is killed`;
    }
    if (type === "freeze") {
      node.process.freeze();
      return `${node.id} is frozen`;
    }
    if (type === "cut") {
      await node.cut(true);
      return `${node.id} is cut off from the others`;
    }
    await node.mend();
    return `${node.id} is well again`;
  } catch (error) {
    throw new ActionError((error as Error).message);
  }
}

export function lookOf({ id, process: { state }, isCut }: RunningNode): NodeLook {
  if (state === "running") return { id, look: isCut ? "cut" : "well" };
  return { id, look: state === "frozen" || state === "starting" ? state : "gone" };
}
