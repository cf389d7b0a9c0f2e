/** The servers and clients of the rows workload. Each server validates its request and its reply. */
import type { RequestListener } from "node:http";
import type { TRPCDataTransformer } from "@trpc/server";
import { type Page, Query } from "./pages.ts";

/** A framework, which imports its libraries only when it is used. */
export interface System {
  /** Whether dates arrive as dates. Otherwise they are strings. */
  readonly keepsDates: boolean;
  /** Whether the system can run the refinement or transform of a page. */
  readonly runsFunctions: boolean;
  serve(page: Page): Promise<RequestListener>;
  /** Makes one call with the framework's own client. */
  call(page: Page, url: string, fetch: (request: Request) => Promise<Response>): Promise<unknown>;
}

const query = { limit: 100 };

// The rivals authenticate nobody either, and the application listens on loopback.
const mounted = { strict: { except: ["authentication"] } } as const;

function pipit(schemas: "zod" | "struct"): System {
  async function contractOf({ schema }: Page) {
    const { service, unary } = await import("pipit");
    const zodRows = service("bench.Rows", { list: unary(Query, schema) });
    return schemas === "zod"
      ? zodRows
      : ((await import("./struct-contract.ts")).StructRows as unknown as typeof zodRows);
  }
  return {
    keepsDates: true,
    runsFunctions: schemas === "zod",
    async serve(page) {
      const [{ createServer }, { httpHandler }] = await Promise.all([import("pipit"), import("pipit/http")]);
      return httpHandler(createServer(mounted).handle(await contractOf(page), { list: () => page.reply })).node;
    },
    async call(page, url, fetch) {
      const { createFetchClient } = await import("pipit/http/client");
      return createFetchClient(await contractOf(page), { url, fetch: (to, init) => fetch(new Request(to, init)) }).list(
        query,
      );
    },
  };
}

/** Pipit with a handler that converts and parses its rows, so that its reply schema has no transform. */
const pipitParsing: System = {
  keepsDates: true,
  runsFunctions: true,
  async serve({ inHandler }) {
    const [{ createServer, service, unary }, { httpHandler }] = await Promise.all([
      import("pipit"),
      import("pipit/http"),
    ]);
    const contract = service("bench.Rows", { list: unary(Query, inHandler.schema) });
    return httpHandler(createServer(mounted).handle(contract, { list: inHandler.reply })).node;
  },
  call: (page, url, fetch) => pipit("zod").call({ ...page, schema: page.inHandler.schema }, url, fetch),
};

function trpc(keepsDates: boolean): System {
  const transformer = async () => (keepsDates ? { transformer: (await import("superjson")).default } : {});
  async function routerOf({ schema, reply }: Page) {
    const { initTRPC } = await import("@trpc/server");
    const options: { transformer?: TRPCDataTransformer } = await transformer();
    const t = initTRPC.create(options);
    return t.router({
      list: t.procedure
        .input(Query)
        .output(schema)
        .mutation(() => reply),
    });
  }
  return {
    keepsDates,
    runsFunctions: true,
    async serve(page) {
      const { createHTTPHandler } = await import("@trpc/server/adapters/standalone");
      return createHTTPHandler({ router: await routerOf(page) });
    },
    async call(_, url, fetch) {
      const { createTRPCUntypedClient, httpLink } = await import("@trpc/client");
      const link = httpLink({
        url,
        fetch: (to, init) => fetch(new Request(to, init as RequestInit)),
        ...(await transformer()),
      });
      return createTRPCUntypedClient({ links: [link] }).mutation("list", query);
    },
  };
}

const orpc: System = {
  keepsDates: true,
  runsFunctions: true,
  async serve({ schema, reply }) {
    const [{ os }, { RPCHandler }] = await Promise.all([import("@orpc/server"), import("@orpc/server/node")]);
    const handler = new RPCHandler({
      list: os
        .input(Query)
        .output(schema)
        .handler(() => reply),
    });
    return (request, response) => void handler.handle(request, response, { context: {} });
  },
  async call(_, url, fetch) {
    const { RPCLink } = await import("@orpc/client/fetch");
    const link = new RPCLink({ origin: url, fetch: (input, init) => fetch(new Request(input, init)) });
    return link.call(["list"], query, { context: {} });
  },
};

const hono: System = {
  keepsDates: false,
  runsFunctions: true,
  async serve({ schema, reply }) {
    const [{ Hono }, { getRequestListener }] = await Promise.all([import("hono"), import("@hono/node-server")]);
    const app = new Hono().post("/list", async (c) => {
      Query.parse(await c.req.json());
      return c.json(schema.parse(reply) as object);
    });
    return getRequestListener(app.fetch) as RequestListener;
  },
  async call(_, url, fetch) {
    const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(query) };
    return (await fetch(new Request(`${url}/list`, init))).json();
  },
};

/** The servers, by the name that their program takes. */
export const systems = {
  "trpc-superjson": trpc(true),
  trpc: trpc(false),
  orpc,
  hono,
  "pipit-zod": pipit("zod"),
  "pipit-parsing": pipitParsing,
  "pipit-struct": pipit("struct"),
};

/** The servers that are compared. */
export type SystemName = keyof typeof systems;
