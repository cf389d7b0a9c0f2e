// Builds the documentation site, checks its links, and opens it in Chromium.
// With `SCREENSHOTS=FOLDER`, it saves a picture of each page that it opens.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { openPage, type Page } from "@pipit/nodes/browser";
import { sidebar } from "../../../site/sidebar.ts";
import { filesUnder } from "../../../tooling/repository.ts";
import { maxColumns } from "../../../scripts/support/code-blocks.ts";
import { questions } from "../support/search-questions.ts";
import { buildSite, serveSite, siteFile } from "../../../scripts/support/site.ts";

await buildSite();
const server = await serveSite(0);
after(() => server.close());
const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

const pages = new Map(
  filesUnder("site/dist")
    .filter((path) => path.endsWith(".html"))
    .map((path) => path.slice("site/dist".length))
    .map((path) => [path, readFileSync(siteFile(path), "utf8")]),
);

test("every link and image leads to a file, and every anchor to an element", () => {
  assert.ok(pages.has("/docs/tutorial.html"));
  const dead = [...pages].flatMap(([path, html]) =>
    (html.match(/(?<=<[^<>]* (?:href|src|srcset)=")[^"]+/g) ?? [])
      .map((target) => new URL(target, origin + path))
      .filter((url) => url.origin === origin && !exists(url))
      .map((url) => `${path}: ${url.pathname}${url.hash}`),
  );
  assert.deepEqual([...new Set(dead)], []);
});

test("llms.txt links to each page of the sidebar, which is served as Markdown", async () => {
  const index = await fetch(`${origin}/llms.txt`);
  const links = (await index.text()).match(/(?<=\]\()[^)]+/g) ?? [];
  assert.equal(new Set(links).size, sidebar.flatMap((section) => section.pages).length);
  for (const link of links) {
    const response = await fetch(new URL(link, index.url));
    assert.equal(response.headers.get("content-type"), "text/markdown; charset=utf-8", link);
    assert.match(await response.text(), /^# /m, link);
  }
});

test("the API reference has the public names, without deprecated or internal ones", () => {
  const index = pages.get("/reference.html") ?? "";
  const isListed = (name: string): boolean => index.includes(`<code>${name}</code>`);
  const wanted = ["createServer", "ClientOptions", "grpc", "createFetchClient", "etcdRegistry", "mismatches"];
  assert.deepEqual(wanted.filter(isListed), wanted);
  assert.deepEqual(["misfits", "toHex", "RetryPurse", "copyBytes", "createGrpcTransport"].filter(isListed), []);
  assert.deepEqual(
    [...pages.keys()].filter((path) => path.startsWith("/api/") && pages.get(path)?.includes(">Deprecated<")),
    [],
  );
});

test("the API reference starts with the names that every program needs", () => {
  const names = pages.get("/reference.html")?.match(/(?<=target="_self"><code>)\w+/g) ?? [];
  assert.deepEqual(names.slice(0, 2), ["service", "unary"]);
});

for (const [scheme, width] of [
  ["light", 1400],
  ["dark", 390],
] as const) {
  for (const [name, path, heading] of [
    ["home", "/", /Pipit/],
    ["guide", "/docs/authentication.html", /Authentication/],
    ["reference", "/reference.html", /API reference/],
    ["details", "/reference-details.html", /Details of functions/],
    ["api", "/api/functions/pipit.createServer.html", /createServer/],
  ] as const) {
    test(`the ${name} page opens in a ${scheme} window of ${width} pixels`, (t) =>
      visit(t, path, { name, scheme, width }, async (page) => {
        assert.match(await page.locator("h1").first().innerText(), heading);
        assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width);
      }));
  }
}

for (const width of [1024, 1280, 1366, 1440, 1920]) {
  test(`a line of ${maxColumns} columns fits a code block in a window of ${width} pixels`, (t) =>
    visit(t, "/docs/failover.html", { name: `code-${width}`, scheme: "light", width }, async (page) => {
      await page.locator(".vp-doc pre").first().waitFor();
      const overflow = await page.evaluate(`{
        const block = document.querySelector(".vp-doc pre");
        block.querySelector("code").append("\\n" + "x".repeat(${maxColumns}));
        block.scrollWidth - block.clientWidth;
      }`);
      assert.equal(overflow, 0);
    }));
}

test("a search finds the guide first, and an exported name in the API reference", (t) =>
  visit(t, "/", { name: "search", scheme: "dark", width: 1400 }, async (page) => {
    await page.getByRole("button", { name: "Search" }).click();
    for (const [query, result] of [
      ["EtcdRegistryOptions", '.results a[href^="/reference.html"]'],
      ["mTLS", '.results li:first-child a[href^="/docs/tls.html"]'],
      ["retry", '.results li:first-child a[href^="/docs/timeouts-and-retries.html"]'],
      ["graceful shutdown", '.results li:first-child a[href^="/docs/shutdown-and-health.html"]'],
      ["migrating from tRPC", '.results li:first-child a[href^="/docs/migrating-from-trpc.html"]'],
    ] as const) {
      await page.locator("#localsearch-input").fill(query);
      await page.locator(result).first().waitFor();
    }
  }));

test("a search finds the installation and the demo first", (t) =>
  visit(t, "/", { name: "search-demo", scheme: "light", width: 1400 }, async (page) => {
    await page.getByRole("button", { name: "Search" }).click();
    for (const [query, first] of [
      ["install", /^\/docs\/setup\.html#installation/],
      ["control chart", /^\/apps\/demo\//],
      ["csv", /^\/apps\/demo\//],
    ] as const) {
      const found = await firstResults(page, query);
      assert.match(found[0] ?? "", first, `"${query}" finds ${found.join(", ")}`);
    }
  }));

test("each run of added lines in a diff is copied by itself, without its plus signs", (t) =>
  visit(t, "/docs/authentication.html", { name: "diff", scheme: "dark", width: 1024 }, async (page) => {
    await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    const diff = page.locator("div.language-diff", { hasText: "// server.ts" });
    await diff.hover();
    const copied: string[] = [];
    for (const button of await diff.getByRole("button").all()) {
      await button.click();
      await button.and(page.locator(".copied")).waitFor();
      copied.push(await page.evaluate("navigator.clipboard.readText()"));
    }
    assert.deepEqual(copied, [
      'import { identify } from "./identify.ts";\n',
      'const server = createServer({\n  identify,\n  publicMethods: ["declared"],\n});\n',
    ]);
  }));

for (const [scheme, other] of [
  ["light", "dark"],
  ["dark", "light"],
] as const) {
  test(`the home page's picture follows the switch from ${scheme} to ${other}`, (t) =>
    visit(t, "/", { name: "picture", scheme, width: 1400 }, async (page) => {
      const picture = page.getByRole("img", { name: "The demo" });
      assert.equal(await picture.getAttribute("src"), `/docs/images/demo-${scheme}.png`);
      await page.locator(".VPNavBarAppearance button").click();
      await page.locator(other === "dark" ? "html.dark" : "html:not(.dark)").waitFor();
      assert.equal(await picture.getAttribute("src"), `/docs/images/demo-${other}.png`);
      await picture.scrollIntoViewIfNeeded();
    }));
}

test("a search finds a fact that only the remarks of a doc comment state", (t) =>
  visit(t, "/", { name: "search-remarks", scheme: "light", width: 1400 }, async (page) => {
    await page.getByRole("button", { name: "Search" }).click();
    for (const [query, anchor] of [
      ["otel.metric.overflow", "calldurations"],
      ["credentials cache token", "credentialsmetadata"],
      ["Guava views", "hessiancodecdecode"],
    ] as const) {
      const found = await firstResults(page, query);
      assert.ok(found.includes(`/reference-details.html#${anchor}`), `"${query}" finds ${found.join(", ")}`);
    }
  }));

test("the sections that answer the everyday questions exist", () => {
  const missing = questions
    .flatMap(([, , answers]) => answers)
    .filter((each) => !exists(new URL(linkTo(each), origin)));
  assert.deepEqual(missing, []);
});

test("the first three search results answer nine in ten everyday questions", (t) =>
  visit(t, "/", { name: "questions", scheme: "light", width: 1400 }, async (page) => {
    await page.getByRole("button", { name: "Search" }).click();
    const missed: string[] = [];
    for (const [question, query, answers] of questions) {
      const found = await firstResults(page, query);
      if (!answers.some((each) => found.includes(linkTo(each))))
        missed.push(`${question} "${query}" finds ${found.join(", ")}`);
    }
    const report = [`${questions.length - missed.length} of ${questions.length} answered`, ...missed];
    for (const line of report) t.diagnostic(line);
    assert.ok(missed.length <= questions.length / 10, report[0]);
  }));

test("a name in the API index opens its page", (t) =>
  visit(t, "/reference.html", { name: "index", scheme: "light", width: 1400 }, async (page) => {
    await page.getByRole("link", { name: "ServerOptions", exact: true }).click();
    await page.locator("h1", { hasText: "Interface ServerOptions" }).waitFor();
  }));

test("the API index has a comment's first sentence, and the details page has its list", () => {
  assert.match(pages.get("/reference.html") ?? "", /<td>Defines a unary method: one request, one reply\.<\/td>/);
  assert.match(pages.get("/reference-details.html") ?? "", /one request, one reply\.<\/p>\s*<ul>\s*<li>/);
});

test("a wrong address gets the site's own page, with a link to the home page", async (t) => {
  const address = `${origin}/docs/no-such-page.html`;
  assert.equal((await fetch(address)).status, 404);
  const { page } = await openPage(t, address, { ready: ".NotFound" });
  assert.equal(await page.getAttribute(".NotFound a", "href"), "/");
});

test("the home page's next page is the first guide", (t) =>
  visit(t, "/", { name: "next", scheme: "light", width: 1400 }, async (page) => {
    assert.equal(await page.getAttribute(".pager-link.next", "href"), "/docs/setup.html");
    assert.equal(await page.locator(".pager-link.prev").count(), 0);
  }));

test("the guides and the API pages share the reader's choice of theme", (t) =>
  visit(t, "/", { name: "theme", scheme: "light", width: 1400 }, async (page) => {
    await page.locator(".VPNavBarAppearance button").click();
    await page.locator("html.dark").waitFor();
    await page.goto(`${origin}/api/functions/pipit.createServer.html`, { waitUntil: "networkidle" });
    assert.equal(await page.getAttribute("html", "data-theme"), "dark");
    await page.locator(".settings summary").click();
    await page.selectOption("#tsd-theme", "light");
    await page.goto(origin, { waitUntil: "networkidle" });
    assert.equal(await page.locator("html.dark").count(), 0);
  }));

test("the description of every option fits a phone's screen", (t) =>
  visit(t, "/docs/options.html", { name: "options", scheme: "light", width: 390 }, async (page) => {
    const rightEdges = await page.evaluate<number[]>(
      `[...document.querySelectorAll(".vp-doc td")].map((cell) => cell.getBoundingClientRect().right)`,
    );
    assert.ok(rightEdges.length > 0 && Math.max(...rightEdges) <= 390);
  }));

function linkTo(section: string): string {
  return `/docs/${section.replace("#", ".html#")}`;
}

/** Types a query into the open search box, and returns the links of the first three results. */
async function firstResults(page: Page, query: string): Promise<(string | null)[]> {
  const input = page.locator("#localsearch-input");
  const items = page.locator(".results > li");
  // The search is debounced, so the previous query's results must disappear first.
  await input.clear();
  await items.first().waitFor({ state: "detached" });
  await input.fill(query);
  await items.first().waitFor();
  const links = await page.locator(".results a.result").all();
  return Promise.all(links.slice(0, 3).map((link) => link.getAttribute("href")));
}

function exists({ pathname, hash }: URL): boolean {
  const html = pages.get(pathname.replace(/\/$/, "/index.html"));
  if (html === undefined) return existsSync(siteFile(pathname));
  return hash === "" || html.includes(` id="${decodeURIComponent(hash.slice(1))}"`);
}

/** Opens a page and runs `check`. Fails on a console error, and on a request to another host. */
async function visit(
  t: TestContext,
  path: string,
  window: { readonly name: string; readonly scheme: "light" | "dark"; readonly width: number },
  check: (page: Page) => Promise<void>,
): Promise<void> {
  const { page, complaints } = await openPage(t, "about:blank", { ...window, ready: "html" });
  const foreign: string[] = [];
  await page.route(
    (url) => url.origin !== origin,
    (route) => {
      foreign.push(route.request().url());
      return route.abort();
    },
  );
  await page.goto(origin + path, { waitUntil: "networkidle" });
  await check(page);
  const folder = process.env["SCREENSHOTS"];
  if (folder !== undefined) await page.screenshot({ path: join(folder, `${window.name}-${window.scheme}.png`) });
  assert.deepEqual({ complaints, foreign }, { complaints: [], foreign: [] });
}
