import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { noBrowser, openPage, type Page } from "@pipit/nodes/browser";
import { openDatabase } from "@pipit/nodes/sqlite";
import { createServer, gossipRegistry, RpcError } from "pipit";
import { type Alarm, NonConformance } from "../src/contracts/index.ts";
import type { LiveEvent } from "../src/gateway/events.ts";
import { pipitFeed } from "../src/gateway/pipit-feed.ts";
import { servePage } from "../src/gateway/serve-page.ts";
import { alarmOf } from "../src/gateway/to-page.ts";
import { handleNonConformance } from "../src/non-conformance/handlers.ts";
import { replySchema, SharedReplyStore } from "../src/non-conformance/shared-reply-store.ts";
import { TicketStore, ticketSchema } from "../src/non-conformance/ticket-store.ts";
import { keptOpen, workOnTickets } from "../src/operators/work-on-tickets.ts";
import { connect } from "../src/processes/connect.ts";

/* A person's work with tickets, in a real browser. The real gateway, ticket service and operators run in this process. */

/** Far beyond what anything takes on a quiet machine. */
const patienceMs = 90_000;

const phone = { width: 390, touch: true } as const;

/** Starts the services with `count` open tickets, and opens their list. */
async function start(t: TestContext, count: number, options: Parameters<typeof openPage>[2] = {}) {
  const folder = mkdtempSync(join(tmpdir(), "pipit-demo-test-"));
  const database = await openDatabase(join(folder, "tickets.db"), ticketSchema + replySchema);
  const store = new TicketStore(database);
  const registry = gossipRegistry({ id: "non-conformance-1", cluster: "demo", onEvent() {} });
  const { host, port } = await registry.open();
  const service = { refusesChanges: false };
  const server = createServer({ registry, replyStore: new SharedReplyStore(database, Date.now) });
  server.use((request, next) => {
    if (service.refusesChanges && request.method.idempotency === "once") throw new RpcError("unavailable", "Down");
    return next(request);
  });
  await server
    .handle(
      NonConformance,
      handleNonConformance(store, () => new Date()),
    )
    .listen();
  const client = connect(registry);
  const tickets = client.service(NonConformance, { waitForReady: true, timeoutMs: patienceMs });

  const feed = pipitFeed({ seeds: [`${host}:${port}`], adminToken: "", dataDir: folder });
  let emit: (event: LiveEvent) => void = () => {};
  const gateway = await servePage({
    feed: {
      start(to) {
        emit = to;
        feed.start(to);
      },
      perform: (action) => feed.perform(action),
      close: () => feed.close(),
    },
  });
  t.after(async () => {
    await gateway.close();
    await client.close();
    await server.close({ graceMs: 0 });
    await registry.destroy();
    database.close();
    rmSync(folder, { recursive: true });
  });

  emit({ type: "chart", chart: { characteristic: "length", unit: "mm", kind: "i-mr", owner: "a", version: 1 } });
  emit({ type: "chart", chart: { characteristic: "bore width", unit: "mm", kind: "i-mr", owner: "a", version: 1 } });
  let raised = 0;
  /** Raises alarms as the charts do. Ticket N is of point 100 + N. */
  async function raise(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const alarm = alarmAt(100 + ++raised);
      emit({ type: "alarms", alarms: [alarmOf(alarm)] });
      await tickets.open({ alarm });
    }
  }
  await raise(count);
  const { page, complaints } = await openPage(t, `${gateway.url}#tickets`, options);
  page.setDefaultTimeout(patienceMs);
  await page.waitForSelector(row(count));
  return { page, complaints, store, tickets, service, raise };
}

function alarmAt(point: number): Alarm {
  const id = `bore width/location/rule-1/point-${point}`;
  const measured = { value: 3, station: "boring-1", sequence: point, time: new Date() };
  return { id, characteristic: "bore width", chart: "location", rule: 1, point, description: "too wide", ...measured };
}

function row(ticket: number): string {
  return `tr[data-ticket="${ticket}"]`;
}

function button(ticket: number, label: string): string {
  return `${row(ticket)} button[aria-disabled="false"]:text-is("${label}")`;
}

async function assertFits(page: Page): Promise<void> {
  const tooWide = await page.evaluate(`["html", "nav", "#ticket-filter", "#close-dialog"].filter((selector) => {
    const { scrollWidth, clientWidth } = document.querySelector(selector);
    return scrollWidth > clientWidth;
  })`);
  assert.deepEqual(tooWide, []);
}

test("a ticket stays mine while the operators work, until I close it", { skip: noBrowser }, async (t) => {
  const { page, complaints, store, tickets, raise } = await start(t, 1);
  await page.click(button(1, "Assign to me"));
  await page.click(button(1, "Close…"));
  await page.fill("#resolution", "Tool changed");
  await page.waitForSelector(`${row(1)}:has-text("assigned · Ada")`);

  // More newer tickets are closed than the gateway lists.
  await raise(keptOpen + 210);
  for (let round = 0; round < 210; round++) await workOnTickets(tickets, t.signal);
  assert.ok(store.counts().closed > 200);
  await assert.rejects(tickets.assign({ number: 1, assignee: "Grace" }), { error: "assignedToOther" });
  await assert.rejects(tickets.release({ number: 1, assignee: "Grace" }), { error: "assignedToOther" });

  await page.click("#close-submit");
  await page.waitForSelector(`${row(1)}:has-text("closed · Ada · Tool changed")`);
  assert.deepEqual(complaints, []);
});

test("an old ticket that I give back stays open while the operators work", { skip: noBrowser }, async (t) => {
  const { page, store, tickets, raise } = await start(t, 1);
  await page.click(button(1, "Assign to me"));
  await raise(keptOpen + 10);
  await page.click(button(1, "Give back"));
  await page.waitForSelector(`${row(1)}[data-state="open"]`);

  for (let round = 0; round < 20; round++) await workOnTickets(tickets, t.signal);
  assert.equal(store.get(2)?.state, "closed");
  assert.equal(store.get(1)?.state, "open");
  await page.click(button(1, "Assign to me"));
  await page.waitForSelector(`${row(1)}:has-text("assigned · Ada")`);
});

test("the search finds any text of a row", { skip: noBrowser }, async (t) => {
  const { page, tickets } = await start(t, 3);
  await tickets.close({ number: 3, resolution: "Tool changed" });
  await page.waitForSelector(`${row(3)}[data-state="closed"]`);
  async function found(text: string): Promise<string[]> {
    await page.fill("#ticket-search", text);
    return page.locator("#ticket-list tbody th").allTextContents();
  }
  assert.deepEqual(await found("Bore width, point"), ["#2", "#1"]);
  assert.deepEqual(await found(await page.innerText(`${row(2)} [data-head="Description"]`)), ["#2"]);
  assert.deepEqual(await found("too narrow"), []);
  await page.click('[data-filter="closed"]');
  assert.deepEqual(await found("tool changed"), ["#3"]);
});

test("the status counts the rows, also those that have left the filter", { skip: noBrowser }, async (t) => {
  const { page, tickets } = await start(t, 12, { ...phone, width: 320 });
  const before = await page.locator(row(12)).boundingBox();
  for (let number = 1; number <= 10; number++) await tickets.close({ number, resolution: "Sorted" });
  await page.waitForSelector('[data-filter="closed"] small:text-is("10")');
  assert.equal(await page.textContent("#ticket-status"), "Showing 12 (10 no longer pending)");
  assert.deepEqual(await page.locator(row(12)).boundingBox(), before);
});

test("a link to an unknown ticket says so", { skip: noBrowser }, async (t) => {
  const { page } = await start(t, 1);
  await page.evaluate('location.hash = "#tickets?ticket=999"');
  await page.waitForSelector("#ticket-all:visible");
  assert.equal(await page.textContent("#ticket-status"), "No recent ticket has the number 999");
});

test("the keyboard continues in the view that a link opens", { skip: noBrowser }, async (t) => {
  const { page } = await start(t, 3);
  for (const [link, shown, view] of [
    [`${row(2)} a`, "#linked-alarm a", "charts"],
    ["#linked-alarm a", "#ticket-all", "tickets"],
    ["#ticket-all", row(3), "tickets"],
  ] as const) {
    await page.press(link, "Enter");
    await page.waitForSelector(shown);
    await page.waitForSelector(`#view-${view}:focus`);
  }
});

test("Shift+Tab puts no button under the sticky bar", { skip: noBrowser }, async (t) => {
  const { page } = await start(t, 30);
  await page.focus(button(1, "Close…"));
  for (let i = 0; i < 30 * 4; i++) {
    await page.keyboard.press("Shift+Tab");
    const gap = await page.evaluate<number>(
      'document.activeElement.getBoundingClientRect().top - document.querySelector(".bar").getBoundingClientRect().bottom',
    );
    assert.ok(gap >= 0, `the focus is ${-gap} px under the bar`);
  }
});

test("a tap hits the ticket that was read, however many arrive, and is undone by Give back", {
  skip: noBrowser,
}, async (t) => {
  const { page, store, raise } = await start(t, 3, phone);
  await page.locator(button(3, "Assign to me")).scrollIntoViewIfNeeded();
  const box = (await page.locator(button(3, "Assign to me")).boundingBox()) ?? assert.fail();
  await raise(2);
  await page.waitForSelector('[data-filter="open"] small:text-is("5")');
  await page.touchscreen.tap(box.x + box.width / 2, box.y + box.height / 2);
  await page.waitForSelector('tr[data-state="assigned"]');
  assert.deepEqual(
    store.list("assigned", 5).map(({ number }) => number),
    [3],
  );

  await page.tap(button(3, "Give back"));
  await page.waitForSelector(`${row(3)}[data-state="open"]`);
  assert.equal(store.get(3)?.assignee, undefined);
  await page.waitForSelector('#ticket-status:text-is("Showing 3 of 5 tickets")');
  await page.tap('#ticket-refresh:text-is("Show 2 new")');
  await page.waitForSelector(row(5));
});

test("at 320 px the rows hold still when the counts get a second digit", { skip: noBrowser }, async (t) => {
  const { page, raise } = await start(t, 9, { ...phone, width: 320 });
  await page.waitForSelector('#open-tickets:text-is("9")');
  const before = await page.locator(row(9)).boundingBox();
  await raise(11);
  await page.waitForSelector('#open-tickets:text-is("20")');
  assert.deepEqual(await page.locator(row(9)).boundingBox(), before);
  await assertFits(page);
});

test("a ticket links to its alarm and back, and is found by its number", { skip: noBrowser }, async (t) => {
  const { page } = await start(t, 12, phone);
  await page.tap(`${row(2)} a:text-is("Bore width, point 102")`);
  await page.waitForSelector('#chart-title:text-is("Bore width")');
  assert.equal(await page.textContent("#linked-alarm"), "Ticket #2, point 102: too wide.");
  assert.match(await page.innerText('#alarms [aria-current="true"]'), /point 102/);
  await page.tap('#alarms li:has-text("point 107") a:text-is("Ticket #7")');
  await page.waitForSelector('#view-tickets:not([hidden]) #ticket-status:text-is("Showing only ticket #7")');
  assert.deepEqual(await page.locator("#ticket-list tbody th").allTextContents(), ["#7"]);
  await page.tap("#ticket-all");
  await page.waitForSelector(row(12));
  const search = await page.locator("#ticket-search").boundingBox();
  assert.ok(search && search.y >= 0, "the filters stay in view");
  await page.fill("#ticket-search", "1");
  assert.deepEqual(await page.locator("#ticket-list tbody th").allTextContents(), ["#1"]);
});

test("a refused close says why in the dialog and the log, and keeps the text", { skip: noBrowser }, async (t) => {
  const { page, store, tickets, service } = await start(t, 2);
  async function assertRefused(text: string, reason: string): Promise<void> {
    await page.fill("#resolution", text);
    await page.click("#close-submit");
    await page.waitForSelector(`#close-dialog[open] #close-problem:text-is("${reason}")`);
    assert.equal(await page.inputValue("#resolution"), text);
  }
  await page.click(button(1, "Close…"));
  await assertRefused("  ", "Write what was done.");
  await tickets.assign({ number: 1, assignee: "Grace" });
  await assertRefused("Sorted", "Cannot close ticket 1 with “Sorted”: it is assigned to Grace");
  await page.click("#close-cancel");

  await page.click(button(2, "Close…"));
  service.refusesChanges = true;
  await assertRefused("Adjusted", "Cannot close ticket 2 with “Adjusted”: the service is unavailable");
  await page.keyboard.press("Escape");
  await page.click(button(2, "Assign to me"));
  await page.waitForSelector('#toast:text-is("Cannot assign ticket 2 to Ada: the service is unavailable")');
  await page.click(button(2, "Close…"));
  assert.equal(await page.inputValue("#resolution"), "Adjusted");
  await page.keyboard.press("Escape");

  await page.click('nav a[href="#overview"]');
  await page.waitForSelector('#journal [data-kind="problem"]:has-text("Cannot close ticket 2")');
  assert.equal(await page.locator('#journal [data-kind="you"]').count(), 0);
  assert.equal(store.counts().closed, 0);
});

test("at 320 px long words fit, and a reload keeps the filter and the name", { skip: noBrowser }, async (t) => {
  const { page } = await start(t, 1, { ...phone, width: 320 });
  const name = "W".repeat(40);
  await page.fill("#assignee", name);
  await page.tap(button(1, "Close…"));
  await page.fill("#resolution", "W".repeat(120));
  await page.tap("#close-submit");
  await page.waitForSelector(`${row(1)}[data-state="closed"]`);
  await page.tap('[data-filter="closed"]');
  await page.reload();
  await page.waitForSelector(row(1));
  assert.equal(await page.inputValue("#assignee"), name);
  await assertFits(page);
  await page.tap('nav a[href="#overview"]');
  await page.waitForSelector('#journal:has-text("WWW")');
  await assertFits(page);
});
