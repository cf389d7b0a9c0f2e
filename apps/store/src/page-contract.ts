import { actionOptions, Done, JournalLine, nodeFields, nodeMethods } from "@pipit/nodes/contract";
import { array, type Infer, serverStream, service, string, struct, uint, unary } from "pipit";
import { Row } from "./contracts.ts";

/** Everything that the page shows. A digest covers a node's whole table, and is empty until the node has replied. */
const StoreView = struct({
  nodes: array(struct({ ...nodeFields, rows: uint, digest: string, newest: array(Row) })),
  journal: array(JournalLine),
});
export type StoreView = Infer<typeof StoreView>;

const row = { node: string, id: string };

/** The service that the page calls. */
export const StorePage = service("store.Page", {
  watch: serverStream(struct({}), StoreView, { subscription: true }),
  write: unary(struct({ ...row, value: string }), Done, actionOptions),
  delete: unary(struct(row), Done, actionOptions),
  /** Changes a row directly in the node's file. */
  damage: unary(struct(row), Done, actionOptions),
  ...nodeMethods,
});
