import type { RunningNodes } from "nodes";
import { ActionError, lookOf, nodeOf, type NodesPage, type PageAction, serveNodesPage } from "nodes/page";
import { isRpcError } from "pipit";
import { Control, Store } from "./contracts.ts";
import { damage } from "./start-store.ts";
import type { NodeView, StoreView } from "./view.ts";

/** What the tables have at first, so that there is something to damage. */
const settings = { theme: "dark", language: "English", "time zone": "Europe/Lisbon" };

/** Serves a page that shows the tables of all nodes side by side. */
export async function serveStorePage(store: RunningNodes, port: number): Promise<NodesPage> {
  const { nodes } = store;
  const views = nodes.map((node) => {
    const view: Omit<NodeView, "id" | "look"> = { rows: 0, digest: "", newest: [] };
    return { node, view, asking: false, repairs: 0 };
  });

  async function ask(each: (typeof views)[number]): Promise<void> {
    if (each.asking || each.node.process.state !== "running") return;
    each.asking = true;
    try {
      const { repairs, ...view } = await each.node.client.service(Control).state({});
      Object.assign(each.view, view);
      // A node that was started again begins anew.
      for (const repair of repairs.slice(Math.min(each.repairs, repairs.length))) page.journal.add(repair);
      each.repairs = repairs.length;
    } catch (error) {
      if (!isRpcError(error)) throw error;
    } finally {
      each.asking = false;
    }
  }

  async function act(action: PageAction): Promise<string> {
    const { client, id: node } = nodeOf(nodes, action);
    const { type, id = "", value = "" } = action;
    if (type === "damage") {
      if (!(await damage(store, node, id))) throw new ActionError(`${node} has no row “${id}”`);
      return `“${id}” is changed by hand in the file of ${node}`;
    }
    try {
      await client.service(Store).put({ id, value: type === "delete" ? null : value }, { timeoutMs: 5000 });
    } catch (error) {
      if (isRpcError(error)) throw new ActionError(`${node} does not answer`);
      throw error;
    }
    return type === "delete" ? `“${id}” is deleted at ${node}` : `“${id}” is “${value}”, written at ${node}`;
  }

  const page = await serveNodesPage(nodes, port, {
    name: "store",
    description: "A database on every node, to break and watch",
    folder: new URL("../page/", import.meta.url),
    state: (): Omit<StoreView, "journal"> => ({
      nodes: views.map(({ node, view }) => ({ ...lookOf(node), ...view })),
    }),
    refresh() {
      for (const each of views) void ask(each);
    },
    act,
  });
  for (const [i, [id, value]] of Object.entries(settings).entries()) {
    await nodes[i]?.client.service(Store).put({ id, value });
  }
  return page;
}
