// The checks of examples/nextjs, which test/e2e/install/examples.test.ts runs against its production build.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { openPage, type Page } from "@pipit/nodes/browser";

/** A Next.js route that reads the user from `cookies()` and from locals. With two slots, concurrent calls are queued. */
const routeWithCookies = `
import { cookies } from "next/headers";
import type { NextRequest } from "next/server";
import { createServer, serverStream, service, string, struct } from "pipit";
import { createLocals, type HttpHandler, httpHandler } from "pipit/http";

const Account = service("app.Account", { names: serverStream(struct({}), string) });
const currentUser = async () => (await cookies()).get("user")?.value;
const jar = createLocals((request: NextRequest) => request.cookies);

let rpc: HttpHandler | undefined;
function create() {
  const limits = { maxConcurrentCalls: 2, maxQueueWaitMs: 60_000, overloadProtection: false };
  const server = createServer({ ...limits, identify: currentUser }).handle(Account, {
    async *names(_, context) {
      yield context.user;
      await new Promise((resolve) => setTimeout(resolve));
      yield (await currentUser()) ?? "";
      yield jar.get(context)?.get("user")?.value ?? "";
    },
  });
  return httpHandler(server, { locals: jar });
}`;

/** The route's handler, by the name of its folder. The server is created at the top level, or during the first request. */
const cookieRoutes = {
  "top-level": "create().fetch",
  "first-use": "(request: Request) => (rpc ??= create()).fetch(request)",
};

/** Adds the routes of {@link checkCookieRoutes} to a copy of the example. */
export function addCookieRoutes(project: string): void {
  for (const [name, handler] of Object.entries(cookieRoutes)) {
    const route = join(project, "app", name, "rpc", "[...path]");
    mkdirSync(route, { recursive: true });
    writeFileSync(join(route, "route.ts"), `${routeWithCookies}\nexport const POST = ${handler};\n`);
  }
}

/** Asserts that concurrent calls of two users and an anonymous caller each see their own `cookies()`. */
export async function checkCookieRoutes(origin: string): Promise<void> {
  for (const name of Object.keys(cookieRoutes)) {
    const callAs = async (user: string): Promise<void> => {
      const headers = { "content-type": "application/connect+json", cookie: `user=${user}` };
      const init = { method: "POST", headers, body: "\0\0\0\0\x02{}" };
      const body = await (await fetch(`${origin}/${name}/rpc/app.Account/names`, init)).text();
      const seen = body.match(/ada|bob|unauthenticated/g);
      assert.deepEqual(seen, user === "" ? ["unauthenticated"] : [user, user, user], `${name}: ${body}`);
    };
    await callAs("ada");
    await Promise.all(Array.from({ length: 10 }, () => ["ada", "bob", ""].map(callAs)).flat());
  }
}

/** Uses the app as two users and a visitor. Saves screenshots in the folder `screenshots`, if given. */
export async function checkApp(
  t: TestContext,
  origin: string,
  restart: () => Promise<void>,
  screenshots: string | undefined,
): Promise<void> {
  const screenshot = async (page: Page, name: string): Promise<void> => {
    if (screenshots !== undefined)
      await page.screenshot({ path: join(screenshots, `nextjs-${name}.png`), fullPage: true });
  };
  const open = async (options?: Parameters<typeof openPage>[2]) => {
    const opened = await openPage(t, "about:blank", { ...options, ready: "html" });
    const { page } = opened;
    page.setDefaultTimeout(300_000);
    // The page subscribes once it is hydrated.
    await Promise.all([page.waitForRequest("**/watch"), page.goto(origin)]);
    return opened;
  };
  const windows = [await open(), await open({ width: 390, scheme: "dark" }), await open()] as const;
  const [{ page: ada }, { page: bob }, { page: visitor }] = windows;
  await screenshot(visitor, "visitor");

  await submit(ada, "Log in", { Name: "ada", Password: "wrong" });
  await ada.getByText("Wrong name or password").waitFor();
  const adaCookie = await logIn(ada, "ada");
  const bobCookie = await logIn(bob, "bob");
  await checkServerComponent(origin, { ada: adaCookie, bob: bobCookie, "": "" });

  await ada.getByLabel("Photo").setInputFiles({ name: "a.html", mimeType: "text/html", buffer: Buffer.from("<p>") });
  await submit(ada, "Report", { Place: "Reed beds", Count: "0" });
  await ada.getByText("Enter the species").waitFor();
  assert.deepEqual(await ada.locator(".field:has([aria-invalid=true])").allTextContents(), [
    "SpeciesEnter the species",
    "CountCount at least one bird",
    "Photo (optional)Choose a JPEG, PNG or WebP image",
  ]);
  await screenshot(ada, "errors");

  await ada.getByLabel("Photo").setInputFiles({ name: "a.png", mimeType: "image/png", buffer: Buffer.alloc(5e6) });
  await submit(ada, "Report", {});
  await ada.getByText("The upload is too large").waitFor();

  // A PNG, padded to the largest size that the contract allows.
  const photo = Buffer.concat([await ada.locator(".no-photo").first().screenshot()], 3_000_000);
  await ada.getByLabel("Photo").setInputFiles({ name: "bittern.png", mimeType: "image/png", buffer: photo });
  await submit(ada, "Report", { Species: "Bittern", Count: "1" });
  await visitor.locator("li", { hasText: /Bittern.*ada/ }).waitFor();
  const stored = await fetch(`${origin}${await visitor.getByAltText("Bittern").getAttribute("src")}`);
  assert.equal(stored.headers.get("content-type"), "image/png");
  assert.ok(photo.equals(Buffer.from(await stored.arrayBuffer())));
  await submit(bob, "Report", { Species: "Wren", Place: "Garden" });

  const firstPage = ["Wren", "Bittern", "Curlew", "Tree pipit", "Barn owl", "Lapwing", "Kingfisher"];
  for (const { page } of windows) {
    await page.locator("li", { hasText: /Wren.*bob/ }).waitFor();
    assert.deepEqual(await page.locator("h3").allTextContents(), firstPage);
  }
  await checkOptimisticUpdate(bob);
  await screenshot(bob, "phone");
  await ada.getByRole("button", { name: "Load more" }).click();
  await ada.getByRole("button", { name: "Load more" }).waitFor({ state: "detached" });
  assert.deepEqual(await ada.locator("h3").allTextContents(), [
    ...firstPage,
    "Goldfinch",
    "Grey heron",
    "Meadow pipit",
  ]);
  await screenshot(ada, "list");

  await ada.getByRole("button", { name: "Log out" }).click();
  await ada.getByRole("button", { name: "Log in" }).waitFor();
  assert.deepEqual(await ada.context().cookies(), []);
  const headers = { "content-type": "application/json", cookie: adaCookie };
  const body = JSON.stringify({ species: "Dodo", place: "Mauritius", count: 1 });
  assert.equal((await fetch(`${origin}/rpc/birds.Board/add`, { method: "POST", headers, body })).status, 401);

  // Chromium reports the wrong password, the invalid form and the failed star.
  const complaints = windows
    .flatMap((each) => each.complaints)
    .map((text) => /status of (\d+)/.exec(text)?.[1] ?? text);
  assert.deepEqual(complaints, ["401", "400", "503"]);

  // The visitor's stream resumes after Next.js has crashed, and repeats nothing.
  await restart();
  await submit(bob, "Report", { Species: "Swift", Place: "Market square" });
  await visitor.getByText("Swift").waitFor();
  assert.deepEqual(await visitor.locator("h3").allTextContents(), ["Swift", ...firstPage]);
}

/** Asserts that a star shows while its call is pending, goes if the call fails, and stays if it succeeds. */
async function checkOptimisticUpdate(page: Page): Promise<void> {
  const star = (pressed: boolean) => page.getByRole("button", { name: "Star Curlew", pressed });
  const failOnceShown: Parameters<Page["route"]>[1] = async (route) => {
    await star(true).waitFor();
    await route.fulfill({ status: 503 });
  };
  await page.route("**/setStar", failOnceShown, { times: 1 });
  await Promise.all([page.waitForResponse("**/setStar"), star(false).click()]);
  await Promise.all([page.waitForResponse("**/setStar"), star(false).click()]);
  await page.reload();
  await star(true).waitFor();
}

async function submit(page: Page, button: string, fields: Readonly<Record<string, string>>): Promise<void> {
  for (const [label, value] of Object.entries(fields)) await page.getByLabel(label).fill(value);
  await page.getByRole("button", { name: button }).click();
}

/** Logs in, and returns the session's `cookie` header. */
async function logIn(page: Page, name: string): Promise<string> {
  await submit(page, "Log in", { Name: name, Password: "meadow" });
  await page.getByText(`Logged in as ${name}`).waitFor();
  const [cookie] = await page.context().cookies();
  assert.ok(cookie?.httpOnly);
  return `${cookie.name}=${cookie.value}`;
}

/** Asserts that the HTML of concurrent requests has the list, and each request's own user. */
async function checkServerComponent(origin: string, cookies: Readonly<Record<string, string>>): Promise<void> {
  const renderFor = async ([user, cookie]: [string, string]): Promise<void> => {
    const html = await (await fetch(origin, { headers: { cookie } })).text();
    assert.equal(/<strong>(\w+)<\/strong>/.exec(html)?.[1] ?? "", user);
    assert.match(html, /<h3>Curlew<\/h3>/);
  };
  await Promise.all(Array.from({ length: 3 }, () => Object.entries(cookies).map(renderFor)).flat());
}
