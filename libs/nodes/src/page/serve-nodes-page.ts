import type { RunningNode } from "../start-nodes.ts";
import { Journal } from "./journal.ts";
import type { JournalLine } from "./look.ts";
import { breakNode, type PageAction, parsePageAction } from "./node-actions.ts";
import { type PageServer, servePage } from "./serve-page.ts";
import { type PageFiles, readPage } from "./static-files.ts";

/** How often the nodes are asked, and the page is told, in milliseconds. */
const frameMs = 250;

/** What a page shows and does beside breaking nodes. */
export interface NodesPageOptions extends PageFiles {
  /** What it shows, beside the journal. */
  state(): object;
  /** Asks the nodes for what `state` returns the next time. Must not wait. */
  refresh(): void;
  /** Does what a button asks for. Returns a line for the journal. @throws ActionError with a text for the user */
  act(action: PageAction): Promise<string>;
}

/** The page, and what happened. */
export interface NodesPage extends Pick<PageServer, "url" | "close"> {
  readonly journal: Journal;
}

/** Serves a page that shows nodes side by side, to break and mend them. */
export async function serveNodesPage(
  nodes: readonly RunningNode[],
  port: number,
  options: NodesPageOptions,
): Promise<NodesPage> {
  const journal = new Journal();
  const state = (): readonly [object & { readonly journal: readonly JournalLine[] }] => [
    { ...options.state(), journal: journal.lines },
  ];
  const server = await servePage({
    files: readPage(options),
    snapshot: state,
    async act(body) {
      const action = parsePageAction(body);
      journal.add((await breakNode(nodes, action)) ?? (await options.act(action)));
    },
    port,
  });
  const timer = setInterval(() => {
    options.refresh();
    server.send(state());
  }, frameMs);
  return {
    url: server.url,
    journal,
    async close() {
      clearInterval(timer);
      await server.close();
    },
  };
}
