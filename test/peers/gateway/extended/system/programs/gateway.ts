// A gateway that authenticates pages, and forwards their calls to the backends.
import { followParent, notifyParent, stopWhenAsked } from "@pipit/nodes/parent";
import { createClient, createServer, forward } from "pipit";
import { http } from "pipit/http";
import { Shop } from "./contract.ts";

export interface GatewaySettings {
  readonly name: string;
  readonly port: number;
  readonly backends: readonly string[];
}

followParent();
const { name, port, backends } = JSON.parse(process.argv[2] as string) as GatewaySettings;

const sessions = new Map<string | undefined, { id: string }>([
  ["Bearer token-of-ada", { id: "ada" }],
  ["Bearer token-of-bob", { id: "bob" }],
]);
const backend = createClient({ target: backends, retry: { sharedReplyStore: true } });

const gateway = createServer({
  identify: ({ metadata }) => sessions.get(metadata.text("authorization")),
  onError() {},
}).handle(
  Shop,
  forward(backend, Shop, {
    metadata: ({ user }) => ({ "x-user": user.id, "x-gateway": name }),
  }),
);

await gateway.listen({ host: "127.0.0.1", port, transport: http({ flushHeaders: true }) });
stopWhenAsked(name, () => gateway.close());
notifyParent({ type: "ready" });
