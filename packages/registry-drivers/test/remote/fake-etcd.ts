import { type LoopbackServer, serveHttp } from "./loopback-server.ts";

/** The fields of all requests together. */
interface Fields {
  readonly ID: string;
  readonly key: string;
  readonly value: string;
  readonly lease: string;
  readonly range_end?: string;
  readonly create_request: { readonly start_revision: string };
}

/** The JSON gateway of an etcd with one service, whose leases do not expire. It accepts every password. */
export function startFakeEtcd(isSecure: boolean): Promise<LoopbackServer> {
  const stored = new Map<string, Fields>();
  /** The line that a watch gets for each revision. */
  const history: string[] = [];
  const watches = new Set<(line: string) => void>();
  let lastLease = 0;

  const write = (key: string, entry?: Fields): void => {
    if (entry === undefined) stored.delete(key);
    else stored.set(key, entry);
    const event = entry === undefined ? { type: "DELETE", kv: { key } } : { kv: entry };
    const line = `${JSON.stringify({ result: { events: [event] } })}\n`;
    history.push(line);
    for (const send of watches) send(line);
  };
  const calls: Readonly<Record<string, (fields: Fields) => object | void>> = {
    "/v3/auth/authenticate": () => ({ token: "token" }),
    "/v3/lease/grant": () => ({ ID: String(++lastLease) }),
    "/v3/lease/keepalive": () => ({ result: { TTL: "10" } }),
    "/v3/lease/revoke": ({ ID }) => stored.forEach(({ key, lease }) => lease === ID && write(key)),
    "/v3/kv/put": (fields) => write(fields.key, fields),
    "/v3/kv/deleterange": ({ key }) => write(key),
    "/v3/kv/range": ({ key, range_end }) => ({
      header: { revision: String(history.length) },
      kvs: [...stored.values()].filter((entry) => range_end !== undefined || entry.key === key),
    }),
  };
  return serveHttp(({ pathname }, body, response) => {
    const fields = JSON.parse(body || "{}") as Fields;
    if (pathname !== "/v3/watch") return void response.end(JSON.stringify(calls[pathname]?.(fields) ?? {}));
    const send = (line: string): void => void response.write(line);
    send(`{"result":{"created":true}}\n${history.slice(Number(fields.create_request.start_revision) - 1).join("")}`);
    watches.add(send);
    response.on("close", () => watches.delete(send));
  }, isSecure);
}
