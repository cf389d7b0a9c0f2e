import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type RunningNodes, startNodes } from "@pipit/nodes";
import { openDatabase } from "@pipit/nodes/sqlite";

/** Starts three nodes, each with a file of its own. */
export function startStore(): Promise<RunningNodes> {
  return startNodes({ sources: fileURLToPath(new URL(".", import.meta.url)), ids: ["a", "b", "c"] });
}

/** Changes a row in the file of a node, behind its back. Returns whether it was there. */
export async function damage({ folder }: RunningNodes, node: string, id: string): Promise<boolean> {
  const database = await openDatabase(join(folder, `${node}.db`), "");
  try {
    return database.prepare("UPDATE entry SET value = 'damaged' WHERE id = ?").run(id).changes === 1;
  } finally {
    database.close();
  }
}
