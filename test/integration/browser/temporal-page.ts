// The script of the page that sends Temporal values.
import { createClient } from "pipit";
import { createFetchClient, webSocket } from "pipit/http/client";
import { show, times } from "../../../packages/conformance/test/support/temporal-values.ts";
import { Clock } from "./temporal-contract.ts";

/** Calls each method with both clients, and describes the replies. */
export async function sendTimes(host: string): Promise<unknown> {
  const client = createClient({ target: `ws://${host}`, transport: webSocket() });
  const clocks = [createFetchClient(Clock, { url: `http://${host}` }), client.service(Clock)];
  const replies = await Promise.all(
    clocks.flatMap((clock) => [clock.zod(times), clock.codec(times as never), clock.types(times)]),
  );
  await client.close();
  return show(replies);
}

Object.assign(globalThis, { sendTimes });
