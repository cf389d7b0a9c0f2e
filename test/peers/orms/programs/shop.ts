import { createClient, createServer, type ReplyStore, RpcError } from "pipit";
import { Director, largeReply, Shop } from "../contract.ts";

/* This file also runs with the packages of the peer release. */

type HandlerContext = { readonly transaction: unknown };

/** A reply store, and how a handler writes in its transaction. */
export interface Backend {
  readonly store: ReplyStore;
  readonly addOrder: (context: HandlerContext, item: string) => PromiseLike<unknown>;
  readonly execute: (context: HandlerContext, sql: string) => PromiseLike<unknown>;
  /** Inserts one order after another, until an insert fails. */
  readonly addManyOrders?: (context: HandlerContext, item: string) => Promise<void>;
  /** See `execute` of {@link Shop}. */
  readonly executeOn?: (on: string, statements: readonly string[]) => Promise<unknown>;
}

/** Serves the shop with `backendOf("correct")`, and sends its address to the parent process. */
export async function runShop(backendOf: (kind: string) => Backend): Promise<void> {
  process.once("disconnect", () => process.exit());
  // On a slow machine, a script keeps a handler waiting for longer than the default timeout.
  const defaults = { timeoutMs: 60_000 };
  const director = createClient({ target: process.env["DIRECTOR"] as string, defaults }).service(Director);
  const errors: string[] = [];
  let runs = 0;

  async function open(kind: string): Promise<string> {
    const { store, addOrder, addManyOrders, execute, executeOn } = backendOf(kind);
    const server = createServer({
      replyStore: store,
      identify: ({ metadata }) => metadata.text("user") ?? "ada",
      onError: (error) => errors.push(String(error)),
      overloadProtection: false,
    }).handle(Shop, {
      async buy(item, context) {
        const run = `run ${++runs} of process ${process.pid}`;
        await addOrder(context, item);
        for (let step = 0; ; step++) {
          const action = await director.next({ item, step });
          if (action === "reply") return run;
          if (action === "large reply") return largeReply;
          if (action === "declared error") throw context.error("soldOut", { by: run });
          if (action === "not found") throw new RpcError("not_found", run);
          if (action === "bug") throw new Error("A bug in the handler");
          if (action === "error while writing") {
            await Promise.all([addManyOrders?.(context, item), Promise.reject(context.error("soldOut", { by: run }))]);
          }
          await execute(context, action);
        }
      },
      async reserve(item, context) {
        await addOrder(context, item);
        return {};
      },
      async execute({ on, statements }) {
        if (executeOn === undefined) throw new Error("This shop has no ORM");
        return executeOn(on, statements).then(
          () => "done",
          () => "failed",
        );
      },
      open,
      takeErrors: () => errors.splice(0),
    });
    return `127.0.0.1:${(await server.listen({ host: "127.0.0.1" })).port}`;
  }

  process.send?.(await open("correct"));
}
