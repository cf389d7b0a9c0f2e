import type { SimulatedHost } from "@pipit/simulation";
import type { Context, DatabaseReplyStore, Implementation } from "pipit";
import type { Shop } from "./contract.ts";
import type { Transaction } from "./database.ts";
import type { Environment } from "./environment.ts";
import type { Run, Send } from "./history.ts";
import type { Version } from "./scenario.ts";

/** What the handlers need of their process. */
interface HandlerHost {
  readonly name: string;
  readonly version: Version;
  readonly host: SimulatedHost;
  readonly store: DatabaseReplyStore<Transaction> | undefined;
  readonly running: Map<Run, AbortSignal>;
}

/** Adds a process's release to those that a call has passed. */
export function routeOf({ metadata }: Context, version: Version): string {
  return `${metadata.text("x-route")} > ${version}`;
}

/** The application: it charges the user, works for a while, and saves the order. */
export function shopHandlers(
  environment: Environment,
  { name, version, host, store, running }: HandlerHost,
): Implementation<typeof Shop> {
  const { history } = environment;
  const { RpcError } = environment.libraries[version];

  /** JavaScript cannot kill a function, so the handlers of a dead process stop themselves. */
  function assertAlive(): void {
    if (host.isGone) throw new Error("The process is dead");
  }

  const placeOrder: Implementation<typeof Shop>["buy"] = async (_, context) => {
    assertAlive();
    const send = history.sends[Number(context.metadata.text("x-send"))] as Send;
    const { order } = send.call;
    const ending = history.runsOf(order).length === 0 ? order.firstRun : "succeeds";
    const run = history.addRun(send, name, routeOf(context, version), context.idempotencyKey);
    const write = (apply: () => void): void =>
      store === undefined ? apply() : void store.transactionOf(context).writes.push(apply);

    write(() => (run.isCharged = true));
    running.set(run, context.signal);
    environment.onMoment("handler", host.hostName);
    if (order.handlerMs > 0) await environment.sleep(order.handlerMs);
    running.delete(run);
    if (!host.isGone) environment.onMoment("before commit", host.hostName);

    assertAlive();
    if (order.handlerChecksSignal) context.signal.throwIfAborted();
    if (ending === "sold out") throw context.error("soldOut", run.receipt);
    if (ending === "unavailable") throw new RpcError("unavailable", "The warehouse is down");
    write(() => {
      run.isSaved = true;
      history.log(`run ${run.receipt.run}: committed`);
    });
    if (store === undefined) environment.onMoment("after commit", host.hostName);
    return run.receipt;
  };

  return { buy: placeOrder, rent: placeOrder, browse: (ms) => environment.sleep(ms).then(() => ms) };
}
