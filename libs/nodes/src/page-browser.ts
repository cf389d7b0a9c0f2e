import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { after, type TestContext } from "node:test";
import { type Browser, chromium, type Page } from "playwright-core";

export type { Page } from "playwright-core";

/** Debian's, unless told otherwise. Nothing is ever downloaded. */
const executablePath = process.env["CHROMIUM"] ?? "/usr/bin/chromium";

/** A browser that talks to nobody but the page. */
const flags = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** Why browser tests cannot run here; `false` when they can. It is the `skip` of a test, so that its report says so. */
export const noBrowser: string | false = existsSync(executablePath)
  ? false
  : `NO BROWSER: there is no ${executablePath}; install Debian's chromium, or set CHROMIUM`;
if (noBrowser !== false) console.error(`Browser tests are skipped. ${noBrowser}`);

/** One browser for all tests of a file, since its start takes seconds. */
let browser: Promise<Browser> | undefined;
after(async () => (await browser)?.close());

/** An open page and what its console had to complain of. */
export interface OpenPage {
  readonly page: Page;
  readonly complaints: readonly string[];
}

/** Opens the page in a window of its own, which closes with the test. Waits for the selector `ready`. */
export async function openPage(
  t: TestContext,
  url: string,
  options: {
    readonly width?: number;
    readonly scheme?: "light" | "dark";
    readonly ready?: string;
    readonly touch?: boolean;
  } = {},
): Promise<OpenPage> {
  const { width = 1280, scheme = "light", ready = "body[data-ready]", touch = false } = options;
  browser ??= chromium.launch({ executablePath, args: flags });
  const context = await (await browser).newContext({
    viewport: { width, height: 900 },
    colorScheme: scheme,
    hasTouch: touch,
  });
  t.after(() => context.close());
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on("console", (message) => {
    // Chromium logs this when a connection attempt times out, as on a busy machine. The client then connects again.
    if (message.text().endsWith("WebSocket is closed before the connection is established.")) return;
    if (message.type() === "error" || message.type() === "warning") complaints.push(message.text());
  });
  page.on("pageerror", (error) => complaints.push(String(error)));
  await page.goto(url);
  await page.waitForSelector(ready);
  return { page, complaints };
}

/** Kills the browser with all its pages, as a crash would. The next {@link openPage} starts a new one. */
export async function killBrowser(): Promise<void> {
  const running = await browser;
  assert.ok(running !== undefined, "No browser is running");
  browser = undefined;
  const session = await running.newBrowserCDPSession();
  const { processInfo } = await session.send("SystemInfo.getProcessInfo");
  const main = processInfo.find(({ type }) => type === "browser");
  assert.ok(main !== undefined, "The browser does not report its process");
  const disconnected = new Promise((resolve) => running.once("disconnected", resolve));
  process.kill(main.id, "SIGKILL");
  await disconnected;
}

/** Asserts that the page has this many code samples, and that each is in the file of the app that it names. */
export async function assertRealCode(page: Page, app: URL, count: number): Promise<void> {
  const files = await page.locator(".code figure > small").allTextContents();
  const samples = await page.locator(".code pre").allTextContents();
  assert.equal(samples.length, count);
  const unindented = (text: string): string => text.replaceAll(/^ +/gm, "");
  for (const [i, sample] of samples.entries()) {
    const source = readFileSync(new URL(files[i] as string, app), "utf8");
    assert.ok(sample.includes("(") && unindented(source).includes(unindented(sample)), sample);
  }
}
