import type { ServerResponse } from "node:http";
import { type LoopbackServer, serveHttp } from "./loopback-server.ts";

interface Definition {
  readonly ID: string;
  readonly Checks: readonly { readonly CheckID: string }[];
}

const ttlMs = 10_000;

/** A Consul agent with one service. It removes an instance whose check expires. Only a change ends a blocking query. */
export function startFakeConsul(isSecure: boolean): Promise<LoopbackServer> {
  const services = new Map<string, Definition>();
  const blocked: ServerResponse[] = [];
  const expiries = new Map<string, NodeJS.Timeout>();
  let index = 1;

  const sendList = (response: ServerResponse): void => {
    const Node = { Node: "node", Address: "127.0.0.1" };
    const list = Array.from(services.values(), (Service) => ({ Node, Service, Checks: Service.Checks }));
    response.setHeader("x-consul-index", index).end(JSON.stringify(list));
  };
  const write = (id: string, definition?: Definition): void => {
    clearTimeout(expiries.get(id));
    if (definition === undefined) services.delete(id);
    else {
      services.set(id, definition);
      expiries.set(id, setTimeout(() => write(id), ttlMs).unref());
    }
    index++;
    blocked.splice(0).forEach(sendList);
  };
  return serveHttp(({ pathname, searchParams }, body, response) => {
    if (pathname.startsWith("/v1/health/service/")) {
      if (searchParams.get("index") === String(index)) blocked.push(response);
      else sendList(response);
      return;
    }
    const id = decodeURIComponent(pathname.slice(pathname.lastIndexOf("/") + 1)).replace("pipit-alive:", "");
    if (pathname === "/v1/agent/service/register") {
      const definition = JSON.parse(body) as Definition;
      write(definition.ID, definition);
    } else if (!services.has(id)) response.statusCode = 404;
    else if (pathname.startsWith("/v1/agent/service/deregister/")) write(id);
    else expiries.get(id)?.refresh();
    response.end();
  }, isSecure);
}
