import { service, string, struct, u32, unary } from "pipit";

const Request = struct({ n: u32 });
const Reply = struct({ n: u32, server: string });

/** The service of all servers in the fleet. */
export const Fleet = service("bench.Fleet", {
  get: unary(Request, Reply, { idempotency: "safe" }),
});

/** The same service after a deployment that added a method. */
export const NewFleet = service("bench.Fleet", {
  get: unary(Request, Reply, { idempotency: "safe" }),
  added: unary(Request, Reply, { idempotency: "safe" }),
});

/** A message from the benchmark to a server process. */
export type Order =
  | {
      readonly type: "listen";
      readonly port: number;
      readonly contract: "old" | "new";
      readonly serviceMs: number;
      /** Gossip addresses to join by. With an empty list, the server starts a new cluster. If absent, it uses no registry. */
      readonly seeds?: readonly string[] | undefined;
    }
  | { readonly type: "behave"; readonly serviceMs: number }
  /** Closes the server gracefully, and ends the process. */
  | { readonly type: "stop" }
  /** Closes the server at once. The process waits for the next `listen`. */
  | { readonly type: "rest" };

/** A message from a server process to the benchmark. */
export type Report =
  | { readonly type: "loaded" }
  | { readonly type: "listening"; readonly port: number; readonly gossip: string | undefined };
