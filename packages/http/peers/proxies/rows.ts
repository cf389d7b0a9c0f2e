// A service whose responses begin while its requests are still arriving, and calls that check their own results.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@pipit/client";
import { array, bytes, u32 } from "@pipit/codec";
import { bidi, channel, clientStream, RpcError, service } from "@pipit/core";
import { http } from "@pipit/http";
import { createServer } from "@pipit/server";
import { collect } from "../../test/server/adapters.ts";

const Rows = service("proxies.Rows", {
  echo: bidi(u32, u32),
  save: clientStream(u32, array(u32)),
  first: clientStream(u32, u32),
  deny: clientStream(bytes, u32),
});

const chunk = new Uint8Array(100_000);

export const allRows: readonly number[] = Array.from({ length: 20 }, (_, i) => i);

/** The calls that send {@link allRows}, and return the rows that their handler has received. */
export interface RowCalls {
  readonly echo: () => Promise<number[]>;
  readonly save: () => Promise<readonly number[]>;
  /** Also sends each row only after the reply to the one before. */
  readonly takeTurns: () => Promise<number[]>;
  /** Its handler reads only one row. */
  readonly first: () => Promise<number>;
  /** Sends chunks until its handler, which reads none, has failed. */
  readonly deny: () => Promise<number>;
}

/** Starts a server, and returns its port. @param onComplete gets the rows of each loop that ends normally */
export async function serveRows(t: TestContext, onComplete?: (rows: readonly number[]) => void): Promise<number> {
  async function* echo(rows: AsyncIterable<number>): AsyncGenerator<number> {
    const received: number[] = [];
    for await (const row of rows) {
      received.push(row);
      yield row;
    }
    onComplete?.(received);
  }
  const server = createServer({ onError() {} }).handle(Rows, {
    echo,
    save(rows, context) {
      context.sendMetadata({ "upload-id": "1" });
      return collect(echo(rows));
    },
    async first(rows) {
      for await (const row of rows) return row;
      throw new Error("No row");
    },
    deny: () => Promise.reject(new RpcError("permission_denied", "No uploads")),
  });
  t.after(() => server.close({ graceMs: 0 }));
  return (await server.listen({ host: "127.0.0.1", transport: http() })).port;
}

/** Creates a client. @param target has the port of the server or of a proxy, and may have a path */
export function callRows(t: TestContext, target: string, httpVersion: "1.1" | "2"): RowCalls {
  const defaults = { timeoutMs: 60_000, waitForReady: true };
  const client = createClient({ target: `http://${target}`, transport: http({ httpVersion }), defaults });
  t.after(() => client.close({ graceMs: 0 }));
  const { echo, save, first, deny } = client.service(Rows);
  return {
    echo: () => collect(echo(slowRows(), defaults)),
    save: () => save(slowRows(), defaults),
    first: () => first(slowRows(), defaults),
    deny: () =>
      deny(
        Array.from({ length: 200 }, () => chunk),
        defaults,
      ),
    async takeTurns() {
      const requests = channel<number>();
      const replies: number[] = [];
      void requests.send(0);
      for await (const row of echo(requests, defaults)) {
        if (replies.push(row) < allRows.length) void requests.send(row + 1);
        else requests.close();
      }
      return replies;
    },
  };
}

/** Asserts that every kind of call succeeds, with all its rows. */
export async function assertIntact({ echo, save, takeTurns, first }: RowCalls): Promise<void> {
  assert.deepEqual(await Promise.all([echo(), save(), takeTurns()]), [allRows, allRows, allRows]);
  assert.equal(await first(), 0);
}

/** The pauses give each row a chunk of its own. */
async function* slowRows(): AsyncGenerator<number> {
  for (const row of allRows) {
    yield row;
    await sleep(10);
  }
}
