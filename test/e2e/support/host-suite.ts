// What must hold on every host. The calls are made by pages in Chromium.
import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { build } from "esbuild";
import { openPage, type Page } from "@pipit/nodes/browser";
import type { Running } from "../../../tooling/shell.ts";
import type { Host } from "./host-list.ts";

/** The source of the contract that the suite calls. */
export const probeContract = `
  import { serverStream, service, unary } from "pipit";
  export const Probe = service("test.Probe", {
    logIn: unary<string, void>(),
    whoAmI: serverStream<void, string | undefined>(),
    upload: unary<Blob, number>(),
    quiet: serverStream<void, string>(),
    busy: serverStream<void, string>(),
    otherCalls: unary<void, number>(),
  });`;

/** The source of its handlers, which continues the manual's `rpc.ts`. */
export function probeHandlers({ hostUser }: Host): string {
  return `
    import { channel } from "pipit";
    import { Probe } from "./probe.ts";
    ${hostUser ?? ""}
    server.handle(Probe, {
      logIn: (user, { replyMetadata }) => void replyMetadata.set("set-cookie", "user=" + user + "; Path=/; HttpOnly"),
      async *whoAmI(_, { metadata }) {
        const user = () => /user=(\\w+)/.exec(metadata.text("cookie") ?? "")?.[1];
        yield user();
        await setTimeout(20);
        yield ${hostUser === undefined ? "user" : "hostUser"}();
      },
      upload: (file) => file.size,
      quiet(_, { replyMetadata }) {
        replyMetadata.set("set-cookie", "subscribed=1; Path=/");
        return channel<string>();
      },
      async *busy() {
        for (;;) yield setTimeout(20, "x".repeat(1000));
      },
      otherCalls: () => server.stats().inFlight - 1,
    });`;
}

const pageSource = `
  import { createFetchClient } from "pipit/http/client";
  import { Greeter } from "./contract.ts";
  import { Probe } from "./probe.ts";
  const options = { url: "/rpc", timeoutMs: 120_000, maxMessageBytes: 100_000_000 };
  globalThis.greeter = createFetchClient(Greeter, options);
  globalThis.probe = createFetchClient(Probe, options);`;

/** A host that has been started. */
interface Site {
  readonly host: Host;
  readonly project: string;
  readonly origin: string;
  readonly running: Running;
}

/** Runs the suite as subtests of `t`. */
export async function checkHost(t: TestContext, { host, project, origin, running }: Site): Promise<void> {
  async function until(what: string, condition: () => Promise<unknown>): Promise<void> {
    const timeout = AbortSignal.timeout(120_000);
    while (!(await condition())) {
      assert.ok(!timeout.aborted, `Timed out waiting until ${what}:\n${running.output()}`);
      await sleep(100);
    }
  }
  const stdin = { contents: pageSource, resolveDir: join(project, host.folder ?? "") };
  const { outputFiles } = await build({ stdin, bundle: true, write: false, tsconfigRaw: {} });
  // Without a page of the recipe's, any document of the origin will do.
  const url = host.hasPage === true ? origin : `${origin}/rpc/livez`;
  async function open(): Promise<Page> {
    const { page } = await openPage(t, url, { ready: "body" });
    await page.evaluate(outputFiles[0]?.text ?? "");
    return page;
  }
  await until("the host listens", () => fetch(url).catch(() => false));
  const pages = { ada: await open(), bob: await open() };
  const { ada, bob } = pages;

  await t.test("the manual's service answers", async () => {
    assert.equal(await ada.evaluate("greeter.greet({ name: 'Bob' })"), "Hello, Bob!");
    const firstTick = "(async () => { for await (const time of greeter.clock({})) return time; })()";
    assert.ok((await ada.evaluate(firstTick)) instanceof Date);
    if (host.hasPage !== true) return;
    assert.match(await (await fetch(origin)).text(), /<h1>Hello, Ada!<\/h1>/, running.output());
    // A universal load runs again during hydration, and an error would replace the page.
    await ada.waitForLoadState("networkidle");
    assert.equal(await ada.locator("h1").textContent(), "Hello, Ada!");
  });

  await host.check?.(t, origin);

  await t.test("two users get a cookie each, and their concurrent calls see only their own", async () => {
    const callAs = async ([user, page]: [string, Page]): Promise<void> => {
      await page.evaluate(`probe.logIn("${user}")`);
      const seen = await page.evaluate(
        "Promise.all(Array.from({ length: 20 }, () => Array.fromAsync(probe.whoAmI())))",
      );
      assert.deepEqual(
        seen,
        Array.from({ length: 20 }, () => [user, user]),
      );
    };
    await Promise.all(Object.entries(pages).map(callAs));
  });

  await t.test("an upload above the limit fails with an error that names it, and one below arrives", async () => {
    const upload = (size: number): Promise<string> =>
      ada.evaluate(`probe.upload(new Blob([new Uint8Array(${size})])).then(String, (e) => e.code + " " + e.message)`);
    const limit = host.maxBodyBytes ?? 4 * 1024 * 1024;
    assert.match(await upload(limit + 1000), new RegExp(`^resource_exhausted .*${limit}`));
    assert.equal(await upload(limit - 1000), String(limit - 1000));
  });

  await t.test("a page that leaves a quiet and a busy stream leaves no handler behind", async () => {
    await bob.evaluate("void Promise.allSettled([probe.quiet().next(), Array.fromAsync(probe.busy())])");
    await until("the quiet stream has set its cookie", () => bob.evaluate("document.cookie.includes('subscribed')"));
    await until("both handlers run", async () => (await ada.evaluate("probe.otherCalls()")) === 2);
    await bob.close();
    await until("no handler remains", async () => (await ada.evaluate("probe.otherCalls()")) === 0);
  });
}
