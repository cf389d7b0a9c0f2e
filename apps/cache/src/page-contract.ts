import { actionOptions, Done, JournalLine, nodeFields, nodeMethods } from "@pipit/nodes/contract";
import { array, f64, type Infer, nullable, optional, serverStream, service, string, struct, uint, unary } from "pipit";
import { Counts } from "./contracts.ts";

/** Everything that the page shows. */
const CacheView = struct({
  nodes: array(
    struct({
      ...nodeFields,
      /** The latest value read: null if the key was never written, absent before the first read. */
      value: optional(nullable(string)),
      version: uint,
      readMs: f64,
      counts: Counts,
    }),
  ),
  audit: struct({ reads: uint, stale: uint, writes: uint, longestWriteMs: f64 }),
  journal: array(JournalLine),
});
export type CacheView = Infer<typeof CacheView>;

/** The service that the page calls. */
export const CachePage = service("cache.Page", {
  watch: serverStream(struct({}), CacheView, { subscription: true }),
  write: unary(struct({ node: string, value: string }), Done, actionOptions),
  writeMany: unary(struct({}), Done, actionOptions),
  ...nodeMethods,
});
