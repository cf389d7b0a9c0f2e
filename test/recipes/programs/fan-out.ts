// The whole program around an excerpt in docs/load-shedding.md.
import { setTimeout } from "node:timers/promises";
import { createClient, createServer, service, string, unary } from "pipit";

const Catalog = service("example.Catalog", {
  get: unary(string, string, { idempotency: "safe" }),
});
const Page = service("example.Page", { show: unary(string, string) });

const catalogServer = createServer().handle(Catalog, {
  get: (item) => setTimeout(200, item),
});
const catalog = createClient({
  target: `127.0.0.1:${(await catalogServer.listen()).port}`,
});

// The catalog copes with 32 calls at a time, which are 8 pages.
const server = createServer({
  maxConcurrentCalls: 8,
  maxQueueWaitMs: 100,
}).handle(Page, {
  async show() {
    const page = new AbortController();
    try {
      await Promise.all(
        ["tea", "cup", "pot", "tray"].map((item) => catalog.service(Catalog).get(item, { signal: page.signal })),
      );
      return "a whole page";
    } finally {
      page.abort(); // if one call has failed, cancels the others
    }
  },
});

const client = createClient({
  target: `127.0.0.1:${(await server.listen()).port}`,
  retries: false,
});
const pages = Array.from({ length: 20 }, () =>
  client
    .service(Page)
    .show("Ada")
    .catch((error) => error.code),
);
console.log(new Set(await Promise.all(pages)));
// a whole page, resource_exhausted
for (const end of [client, server, catalog, catalogServer]) await end.close();
