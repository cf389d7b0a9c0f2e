import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Sensors } from "../src/contracts/index.ts";
import { startGateway } from "../src/supervisor/gateway-process.ts";
import { startSystem } from "../src/supervisor/start-system.ts";
import { assertRealCode, noBrowser, openPage, type Page } from "@pipit/nodes/browser";

/*
 * The page on real processes, in a real browser: Kill sends a real SIGKILL. One system serves all the tests below, in
 * order, since starting it is what takes time; each leaves it healthy.
 */

const planPath = fileURLToPath(new URL("../data/line.json", import.meta.url));

/** Far beyond what anything takes on a quiet machine: only a page that never shows it shall fail. */
const patienceMs = 90_000;

const counts = { stations: 1, inspection: 2, charts: 2, "non-conformance": 2, operators: 1 } as const;

test("the page on real processes", { skip: noBrowser }, async (t) => {
  const system = await startSystem({ planPath, counts, seed: 3, measurementsPerSecond: 20 });
  const gateway = await startGateway(system);
  t.after(async () => {
    await gateway.close();
    await system.close();
  });
  const { page, complaints } = await openPage(t, gateway.url);
  page.setDefaultTimeout(patienceMs);

  await t.test("shows every process, as its starter and as gossip know it", async () => {
    await open(page, "cluster");
    for (const [kind, count] of Object.entries(counts)) {
      for (let i = 1; i <= count; i++) {
        await page.waitForSelector(`tr[data-instance="${kind}-${i}"][data-look="well"]`);
        await page.waitForSelector(`.member[data-look="well"]:has-text("${kind}-${i}")`);
      }
    }
    await page.waitForSelector('.member:has-text("gateway")');
  });

  await t.test("draws points as they are measured, and marks those that break a rule", async () => {
    await open(page, "charts");
    await pointAfter(page, await pointAfter(page, 0));
    await page.waitForSelector("#big-chart >> text=/^Subgroup size 5 · \\d+ of [1-9][\\d,]* parts out of/");
    await page.waitForSelector("#capability rect.bar");
    await page.waitForSelector("#alarms li");
  });

  await t.test("tickets survive the crash of an instance that keeps them", async () => {
    await open(page, "tickets");
    await page.fill("#assignee", "Ursula");
    const mine = await ticketRow(page);
    await page.click(`${mine} button >> text="Assign to me"`);
    await page.waitForSelector(`${mine}:has-text("Ursula")`);
    await kill(page, "non-conformance-1");

    await open(page, "tickets");
    const closed = await ticketRow(page);
    await page.click(`${closed} button >> text="Close…"`);
    await page.fill("#resolution", "Gauge calibrated");
    await page.keyboard.press("Enter");
    await page.waitForSelector("#close-dialog", { state: "hidden" });
    await page.click('[data-filter="closed"]');
    await page.fill("#ticket-search", "Ursula");
    await page.waitForSelector(`${closed}:has-text("Gauge calibrated")`);
    await restart(page, "non-conformance-1");

    await open(page, "tickets");
    await page.waitForSelector(`${closed}:has-text("Gauge calibrated")`);
    await page.click('[data-filter="mine"]');
    await page.waitForSelector(`${mine}:has-text("assigned · Ursula")`);
  });

  await t.test("the charts go on when the instance that keeps one is killed", async () => {
    await open(page, "charts");
    const owner = /owned by (\S+),/.exec((await page.textContent("#big-chart .hint")) ?? "")?.[1] ?? "";
    await kill(page, owner);
    await open(page, "charts");
    await page.waitForSelector(`#big-chart .hint:not(:has-text("owned by ${owner},"))`);
    await pointAfter(page, await pointAfter(page, 0));
    await restart(page, owner);
  });

  await t.test("freeze, slow, offline and drain do what they say, and are undone", async () => {
    await open(page, "cluster");
    for (const [label, look, undo] of [
      ["Freeze", "frozen", "Recover"],
      ["Slow", "slow", "Recover"],
      ["Fail", "failing", "Recover"],
      ["Offline", "offline", "Online"],
      ["Drain", "gone", "Restart"],
    ] as const) {
      await press(page, "inspection-2", label);
      await page.waitForSelector(`tr[data-instance="inspection-2"][data-look="${look}"]`);
      await press(page, "inspection-2", undo);
      await page.waitForSelector('tr[data-instance="inspection-2"][data-look="well"]');
    }
  });

  await t.test("an instance that was slow before it froze is not slow after Recover", async () => {
    for (const [label, look] of [
      ["Slow", "slow"],
      ["Freeze", "frozen"],
      ["Recover", "well"],
    ] as const) {
      await press(page, "inspection-2", label);
      await page.waitForSelector(`tr[data-instance="inspection-2"][data-look="${look}"]`);
    }
  });

  await t.test("a further instance is found and takes calls", async () => {
    await open(page, "overview");
    await page.click('button[aria-label="Add an instance of inspection"]');
    await page.waitForSelector('.node[data-instance="inspection-3"][data-look="well"]');
  });

  await t.test("the tour kills, is noticed, moves the calls, restarts, and no user's call fails", async () => {
    await open(page, "overview");
    await page.click("#play-tour");
    await page.waitForSelector('.verdict[data-state="done"], .verdict[data-state="failed"]');
    assert.deepEqual(
      await page.locator(".steps li").evaluateAll((steps) => steps.map((step) => step.dataset["state"])),
      ["done", "done", "done", "done"],
    );
    assert.equal(await page.textContent(".verdict"), "0 user calls failed");
  });

  await t.test("and through all of it no user's call failed, and the console has nothing to say", async () => {
    const journal = (await page.locator("#journal li").allTextContents()).join("\n");
    assert.equal(await page.textContent("#kpi-failed strong"), "0", journal);
    assert.deepEqual(complaints, []);
  });

  await t.test("the stations' temperatures arrive over UDP", async () => {
    await open(page, "overview");
    await page.waitForSelector("#sensors li >> text=/^\\d\\d\\.\\d °C$/");
    await page.waitForSelector("#sensors li >> text=/^[\\d,]{2,} received · \\d+ lost$/");
    for await (const { instances } of system.registry.watch(Sensors.name, { signal: t.signal })) {
      if (instances.length === 0) continue;
      return assert.deepEqual(instances[0]?.protocols, ["udp"]);
    }
  });

  await t.test("a canary gets no calls, then its 10 %, and the page shows its errors", async () => {
    const cell = (head: string): string => `[data-group="canary"] [data-head="${head}"]`;
    await page.click('#canary button[value="10"]');
    await page.waitForSelector('#toast >> text="Cannot route 10 % to the canary: no canary is running"');
    await page.dblclick("#start-canary");
    await page.waitForSelector('.node.canary[data-look="well"]');
    assert.equal(await page.locator(".node.canary").count(), 1);
    assert.equal(await page.textContent(cell("Share")), "0 %");
    await page.click('#canary button[value="10"]');
    await page.waitForSelector('#canary button[value="10"][aria-pressed="true"]');
    await page.waitForSelector(`${cell("Share")} >> text="10 %"`);
    await page.waitForSelector('[data-group="stable"] [data-head="Share"] >> text="90 %"');
    assert.equal(await page.textContent(cell("Errors")), "0");

    await page.click(".node.canary");
    await page.waitForSelector('.node.canary[aria-pressed="true"]');
    await page.click('#action-bar [data-fault="fail"]');
    await page.waitForSelector(`${cell("Errors")} >> text=/^[1-9]/`);
    await page.click('#canary button[value="0"]');
    await page.waitForSelector(`${cell("Calls/s")} >> text="0"`);
  });

  await t.test("a killed canary loses its share, and can be started again", async () => {
    await page.click('#action-bar [data-fault="recover"]');
    await page.click('#canary button[value="10"]');
    await page.waitForSelector('#canary button[value="10"][aria-pressed="true"]');
    await page.click('#action-bar [data-fault="kill"]');
    await page.waitForSelector('#canary button[value="0"][aria-pressed="true"]');
    await page.click('#start-canary[aria-disabled="false"]');
    await page.waitForSelector('.node.canary[data-look="well"]');
    assert.equal(await page.locator(".node.canary").count(), 1);
  });

  await t.test("the code on the page is the demo's source", () =>
    assertRealCode(page, new URL("../", import.meta.url), 12),
  );

  await t.test("when the gateway is killed, the page comes back by itself, and knows what it knew", async () => {
    await open(page, "charts");
    const before = await pointAfter(page, 0);
    // Records whether a total ever falls.
    await page.evaluate(`{
      globalThis.fallen = [];
      for (const element of document.querySelectorAll(":is(#kpi-failed, #kpi-calls, #kpi-measurements) strong")) {
        const read = () => Number(element.textContent.replaceAll(",", ""));
        let last = read();
        new MutationObserver(() => {
          if (read() < last) fallen.push(element.parentElement.id + " from " + last + " to " + read());
          last = read();
        }).observe(element, { childList: true });
      }
    }`);
    process.kill(gateway.pid as number, "SIGKILL");
    await page.waitForSelector('#link[data-state="lost"]');
    await page.waitForSelector('#link[data-state="live"]');
    await pointAfter(page, await pointAfter(page, before));
    assert.deepEqual(await page.evaluate("fallen"), []);
    await open(page, "overview");
    await page.waitForSelector("#sensors li >> text=/°C$/");
  });

  await t.test("a gateway that is killed during the tour restarts its instance, and the selection stays", async () => {
    await page.click('.node[data-instance="charts-2"]');
    await page.waitForSelector('.node[data-instance="inspection-1"][data-look="well"]');
    // The test watches the supervisor, so that a slow browser cannot delay the kill until the tour is over.
    const dead = () => system.supervisor.list().find(({ state }) => state === "crashed");
    const clicked = page.click("#play-tour");
    let target = dead();
    for (const end = Date.now() + patienceMs; target === undefined && Date.now() < end; target = dead())
      await sleep(10);
    process.kill(gateway.pid as number, "SIGKILL");
    await clicked;

    await page.waitForSelector('.verdict:text-is("Interrupted by a restart of the gateway")');
    await page.waitForSelector(`[data-step="restart"][data-state="done"]:has-text("${target?.id} is back")`);
    assert.equal(dead(), undefined);
    assert.equal(await page.getAttribute('.node[aria-pressed="true"]', "data-instance"), "charts-2");
  });
});

async function open(page: Page, view: string): Promise<void> {
  await page.click(`nav a[href="#${view}"]`);
  await page.waitForSelector(`#view-${view}:not([hidden])`);
}

/** Waits until the open chart's latest point is a later one, and says which. */
async function pointAfter(page: Page, point: number): Promise<number> {
  for (const end = Date.now() + patienceMs; Date.now() < end; await page.waitForTimeout(100)) {
    const shown = Number(/point (\d+)/.exec((await page.textContent(".readout")) ?? "")?.[1] ?? 0);
    if (shown > point) return shown;
  }
  return assert.fail(`No point after ${point} came`);
}

/** The newest open ticket: the simulated operators begin with the oldest. */
async function ticketRow(page: Page): Promise<string> {
  await page.click('[data-filter="open"]');
  return `tr[data-ticket="${await page.getAttribute("tr[data-ticket]", "data-ticket")}"]`;
}

async function press(page: Page, instance: string, label: string): Promise<void> {
  await page.click(`tr[data-instance="${instance}"] button[aria-disabled="false"] >> text="${label}"`);
}

async function kill(page: Page, instance: string): Promise<void> {
  await open(page, "cluster");
  await press(page, instance, "Kill");
  await page.waitForSelector(`tr[data-instance="${instance}"] [data-head="Gossip"] >> text=/gone|stale/`);
}

async function restart(page: Page, instance: string): Promise<void> {
  await open(page, "cluster");
  await press(page, instance, "Restart");
  await page.waitForSelector(`tr[data-instance="${instance}"][data-look="well"]`);
}
