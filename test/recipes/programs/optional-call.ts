// The whole program around an excerpt in docs/calling-services.md.
import { createClient, createServer, service, string, unary } from "pipit";

const Ads = service("example.Ads", {
  pick: unary(string, string, { idempotency: "safe" }),
});
const Page = service("example.Page", { show: unary(string, string) });

// never answers
const adServer = createServer().handle(Ads, {
  pick: () => new Promise<string>(() => {}),
});
const ads = createClient({
  target: `127.0.0.1:${(await adServer.listen()).port}`,
});

const server = createServer().handle(Page, {
  async show(user) {
    const ad = await ads
      .service(Ads)
      .pick(user, { timeoutMs: 300, waitForReady: false })
      .catch(() => "no ad");
    return `Hello, ${user} (${ad})`;
  },
});

const client = createClient({
  target: `127.0.0.1:${(await server.listen()).port}`,
});
console.log(await client.service(Page).show("Ada")); // Hello, Ada (no ad)
for (const end of [client, server, ads, adServer]) await end.close({ graceMs: 0 });
