// What must hold in Nuxt, beyond the suite of every host.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import type { TestContext } from "node:test";

/** The files that {@link checkNuxt} needs in the project, by path. */
export const nuxtProbes: Readonly<Record<string, string>> = {
  "server/middleware/read-body.ts": `
    export default defineEventHandler(async (event) => {
      if (getHeader(event, "x-read-body")) setHeader(event, "x-name", (await readBody(event)).name);
    });`,
  "server/plugins/greet-by-cookie.ts": `
    import { server } from "../../lib/rpc.ts";
    export default defineNitroPlugin(() => void server.use((request, next) => {
      const name = /nickname=(\\w+)/.exec(request.metadata.text("cookie") ?? "")?.[1];
      return next(name === undefined ? request : { ...request, message: { name } });
    }));`,
  "server/routes/internal.ts": `
    export default defineEventHandler(() =>
      $fetch("/rpc/example.Greeter/greet", { method: "POST", body: { name: "Eve" } }));`,
};

/** Runs the checks as subtests of `t`. */
export async function checkNuxt(t: TestContext, origin: string): Promise<void> {
  await t.test("a call succeeds after a middleware has read its body", async () => {
    const response = await fetch(`${origin}/rpc/example.Greeter/greet`, {
      method: "POST",
      headers: { "content-type": "application/json", "x-read-body": "1" },
      body: JSON.stringify({ name: "Bob" }),
    });
    assert.deepEqual([response.headers.get("x-name"), await response.json()], ["Bob", "Hello, Bob!"]);
  });

  await t.test("the route answers the server's own $fetch, which has no socket", async () => {
    assert.equal(await (await fetch(`${origin}/internal`)).text(), "Hello, Eve!");
  });

  await t.test("a path that middleware would not recognize reaches no method", async () => {
    for (const prefix of ["/rpc/x/..", "/rpc/..", "/rpc/%2e"]) {
      // fetch would resolve these paths before it sends them.
      const [path, headers] = [`${prefix}/example.Greeter/greet`, { "content-type": "application/json" }];
      const sent = request(origin, { method: "POST", path, headers, agent: false }).end('{"name":"Eve"}');
      const [response] = (await once(sent, "response")) as [IncomingMessage];
      assert.equal(response.resume().statusCode, 404, prefix);
    }
  });

  await t.test("concurrent pages are rendered by the route's server, each with its user's cookie", async () => {
    const render = async (name: string): Promise<void> => {
      const response = await fetch(origin, { headers: { cookie: `nickname=${name}` } });
      assert.match(await response.text(), new RegExp(`<h1>Hello, ${name}!</h1>`));
    };
    await Promise.all(Array.from({ length: 20 }, (_, i) => render(`user${i}`)));
  });
}
