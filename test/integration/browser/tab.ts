// Drives Chromium through the DevTools protocol. Playwright cannot be used here: it does not support the back/forward cache.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import type { TestContext } from "node:test";

const executablePath = process.env["CHROMIUM"] ?? "/usr/bin/chromium";

const flags = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--no-first-run",
  "--no-proxy-server",
  "--disable-background-networking",
  "--disable-component-update",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  "--remote-debugging-pipe",
];

interface Reply {
  readonly id?: number;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

/** The only tab of a browser. */
export interface Tab {
  /** Runs JavaScript in the current page as if the user had caused it. Resolves with `undefined` if the script throws. */
  evaluate(expression: string): Promise<unknown>;
  /** Fails or allows new requests, and fires `offline` or `online`. Responses that have begun are not affected. */
  setOffline(offline: boolean): Promise<void>;
  /** Freezes the page, as a browser does with a background tab, or wakes it. */
  setFrozen(frozen: boolean): Promise<void>;
}

/** Starts a browser, which ends with the test, and opens the URL. */
export async function openTab(t: TestContext, url: string): Promise<Tab> {
  const profile = mkdtempSync(join(tmpdir(), "pipit-chromium-"));
  const browser = spawn(executablePath, [...flags, `--user-data-dir=${profile}`], {
    stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"],
  });
  const exited = once(browser, "exit");
  const commands = browser.stdio[3] as Writable;
  const replies = browser.stdio[4] as Readable;
  t.after(async () => {
    // Chromium exits when this pipe closes.
    commands.end();
    await exited;
    rmSync(profile, { recursive: true, force: true, maxRetries: 10 });
  });

  const pending = new Map<number | undefined, (reply: Reply) => void>();
  let unread = "";
  replies.setEncoding("utf8").on("data", (text: string) => {
    const messages = (unread + text).split("\0");
    unread = messages.pop() ?? "";
    for (const message of messages) {
      const reply = JSON.parse(message) as Reply;
      pending.get(reply.id)?.(reply);
      pending.delete(reply.id);
    }
  });

  let lastId = 0;
  async function send<Result>(method: string, params: object, sessionId?: string): Promise<Result> {
    const id = ++lastId;
    commands.write(`${JSON.stringify({ id, method, params, sessionId })}\0`);
    const { result, error } = await new Promise<Reply>((resolve) => pending.set(id, resolve));
    if (error !== undefined) throw new Error(`${method} failed: ${error.message}`);
    return result as Result;
  }

  const { targetId } = await send<{ targetId: string }>("Target.createTarget", { url: "about:blank" });
  const { sessionId } = await send<{ sessionId: string }>("Target.attachToTarget", { targetId, flatten: true });
  async function setOffline(offline: boolean): Promise<void> {
    const conditions = { offline, latency: 0, downloadThroughput: -1, uploadThroughput: -1 };
    await send("Network.emulateNetworkConditions", conditions, sessionId);
  }
  await send("Network.enable", {}, sessionId);
  await send("Page.navigate", { url }, sessionId);
  return {
    setOffline,
    setFrozen: (frozen) => send("Page.setWebLifecycleState", { state: frozen ? "frozen" : "active" }, sessionId),
    async evaluate(expression) {
      const params = { expression, returnByValue: true, userGesture: true };
      const { result } = await send<{ result: { value?: unknown } }>("Runtime.evaluate", params, sessionId);
      return result.value;
    },
  };
}
