// A row sends one kind of request to one mount. The server and the client meet the same reset.
import assert from "node:assert/strict";
import { isRpcError } from "pipit";
import { eventually } from "../../../tooling/until.ts";
import { Clients } from "./http-clients.ts";
import { applications, type Mount, nodeServers, ports } from "./http-mounts.ts";
import { ConnectionLost, type RequestKind, requestKinds } from "./http-requests.ts";
import { NotesServer } from "./http-server.ts";
import { polling, type ResetRow } from "./reset-table.ts";
import type { ResettingRelay } from "./resetting-relay.ts";

/** The rows of `npm test`: one for each adapter, for each client, and for each state of an upgraded socket. */
const quickNames = [
  "a subscription over HTTP/1.1 on Pipit's port",
  "a bidirectional stream over HTTP/2 on Pipit's port",
  "a subscription over node:http2",
  "a fetch client's subscription over the fetch handler in node:http",
  "a Thrift call over node:http",
  "a handshake that the locals refuse over node:http with slow locals",
  "an unclaimed upgrade over node:http with two handlers",
];

/** The rows of `npm test`. */
export const quickHttpRows: readonly ResetRow[] = quickNames.map(
  (name) =>
    rowsOf([...ports, ...nodeServers, ...applications]).find((row) => row.name === name) ??
    assert.fail(`No row is named "${name}"`),
);

/** All other rows of these mounts. */
export function longHttpRows(mounts: readonly Mount[]): ResetRow[] {
  return rowsOf(mounts).filter(({ name }) => !quickNames.includes(name));
}

function rowsOf(mounts: readonly Mount[]): ResetRow[] {
  return mounts.flatMap((mount) =>
    requestKinds
      .filter(({ needs = [] }) => needs.every((need) => mount.features.includes(need)))
      .map(
        (kind): ResetRow => ({ name: `${kind.name} over ${mount.name}`, life: (relay) => life(mount, kind, relay) }),
      ),
  );
}

async function life(mount: Mount, kind: RequestKind, relay: ResettingRelay): Promise<void> {
  await using notes = new NotesServer();
  using site = await mount.start(notes.server, notes.options);
  {
    await using clients = new Clients(mount, await relay.to(site.port));
    await assertWorks(kind, clients, relay);
    // A reset after the last response has not met a request yet.
    if (relay.hasReset) await assertWorks(kind, clients, relay);
    await notes.assertCallsEnd();
  }
  await notes.assertClosesGracefully();
}

/** Repeats a request only while the relay's failure explains its error. Any other result must be the right one. */
async function assertWorks(kind: RequestKind, clients: Clients, relay: ResettingRelay): Promise<void> {
  const result = await eventually(
    () =>
      kind.send(clients).catch((error: unknown) => {
        const isLost = error instanceof ConnectionLost || (isRpcError(error) && error.code === "unavailable");
        if (isLost && relay.hasReset) throw error;
        return error;
      }),
    polling,
  );
  assert.deepEqual(result, kind.expected);
}
