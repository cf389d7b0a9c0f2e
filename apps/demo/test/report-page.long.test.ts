import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { noBrowser, openPage, type Page } from "@pipit/nodes/browser";

/* The report on a file in a real browser: on a desktop, on a phone and on paper. */

const folder = mkdtempSync(join(tmpdir(), "pipit-report-test-"));
after(() => rmSync(folder, { recursive: true }));

const worst = `Maß <b>über</b> alles, ${"x".repeat(60)}`;
const at = " at =Grinding cell north 1";
const readingCount = 1500;

/** The last characteristic is too large after its baseline of 125 readings. The plan omits the second. */
const readings = ["length", "colour", worst].flatMap((name) =>
  Array.from({ length: readingCount }, (_, i) => {
    const time = new Date(Date.UTC(2026, 2, 2, 6, i)).toISOString().slice(0, 19);
    const value = 10 + (((i * 7) % 13) - 6) / 1000 + (name === worst && i >= 125 ? 0.2 : 0);
    return `${time},=Grinding cell north 1,"${name}",${Math.floor(i / 5) + 1},${value.toFixed(3)}`;
  }),
);
const linesOutside = Array.from({ length: readingCount - 125 }, (_, i) => 2 + 2 * readingCount + 125 + i);
const limits = { lower: 9.9, upper: 10.1 };
writeFileSync(join(folder, "m.csv"), ["timestamp,station,characteristic,sample,value", ...readings].join("\n"));
writeFileSync(join(folder, "plan.json"), JSON.stringify({ length: limits, [worst]: limits }));
const { stdout } = await runDemo(folder);

function runDemo(out: string, csv = "m.csv", ...options: string[]): Promise<{ stdout: string }> {
  const main = fileURLToPath(new URL("../src/main.ts", import.meta.url));
  const args = ["--csv", join(folder, csv), "--plan", join(folder, "plan.json"), "--out", out, ...options];
  return promisify(execFile)(process.execPath, [...process.execArgv, main, ...args]);
}

async function openReport(t: TestContext, width: number, out = folder): Promise<Page> {
  const { page } = await openPage(t, "about:blank", { width, scheme: "dark", ready: "html" });
  page.setDefaultTimeout(0);
  await page.goto(pathToFileURL(join(out, "report.html")).href);
  return page;
}

/** The beginning of each element that extends beyond the window, or hides a part of its content. */
function cutOff(page: Page): Promise<string[]> {
  return page.evaluate(`[...document.querySelectorAll("h1, h2, h3, p, th, td, pre, li, svg text")]
    .filter((each) => each.getBoundingClientRect().right > innerWidth || (each instanceof HTMLElement && each.scrollWidth > each.clientWidth + 1))
    .map((each) => each.textContent.slice(0, 40))`);
}

test("the overview comes first, marks the worst characteristic, and links to it", { skip: noBrowser }, async (t) => {
  const page = await openReport(t, 1280);
  const rows = (await page.locator("h1 + table tbody tr").allInnerTexts()).map((row) => row.split("\t"));
  assert.deepEqual(
    rows.map(([name, cpk, , outside]) => [name, Math.sign(Number(cpk)), outside]),
    [
      [`${worst}${at} worst`, -1, String(linesOutside.length)],
      [`length${at}`, 1, "0"],
      [`colour${at}`, Number.NaN, "not judged"],
    ],
  );
  await page.getByRole("link", { name: "length" }).click();
  assert.equal(await page.innerText(":target h2"), `length${at}`);
  await page.getByRole("link", { name: String(linesOutside.length) }).click();
  assert.equal(await page.innerText(":target"), `${worst}${at}: ${linesOutside.length} readings out of specification`);
});

test("every reading out of specification is listed, however many alarms there are", { skip: noBrowser }, async (t) => {
  const page = await openReport(t, 1280);
  const inTable = await page.locator("[id$=outside] + table td:first-child").allTextContents();
  const asText = (await page.locator("pre").allTextContents()).flatMap((block) => block.match(/^\d+/gm) ?? []);
  assert.deepEqual([...inTable, ...asText].map(Number), linesOutside);
  assert.match(await page.innerText("section [id$=alarms] + p"), /^The first 200 of \d+\. violations\.csv has/);
});

test("nothing is cut off on a phone", { skip: noBrowser }, async (t) => {
  assert.deepEqual(await cutOff(await openReport(t, 320)), []);
});

for (const [format, widthMm, heightMm] of [
  ["A4", 210, 297],
  ["Letter", 215.9, 279.4],
] as const) {
  test(`the report prints whole on ${format}, and no heading ends a page`, { skip: noBrowser }, async (t) => {
    const insideMargins = (mm: number): number => Math.floor(((mm - 30) * 96) / 25.4);
    const [width, height] = [insideMargins(widthMm), insideMargins(heightMm)];
    const page = await openReport(t, width);
    await page.emulateMedia({ media: "print" });
    assert.deepEqual(await cutOff(page), []);
    assert.equal(await page.evaluate("getComputedStyle(document.body).backgroundColor"), "rgb(255, 255, 255)");
    const pageCount = (await page.pdf({ format })).toString("latin1").match(/\/Type \/Page\b/g)?.length ?? 0;

    // Scripts cannot see pages, but Chromium breaks columns of the same size by the same rules.
    await page.addStyleTag({
      content: `body { height: ${height}px; columns: ${width}px; column-gap: 0; column-fill: auto; }`,
    });
    const { columnCount, split, lastOnPage } = await page.evaluate<Record<string, unknown>>(`{
      const all = (selector) => [...document.querySelectorAll(selector)];
      const pageOf = (each) => Math.floor(each.getClientRects()[0].left / ${width});
      const next = (each) => each.nextElementSibling;
      ({
        columnCount: document.querySelector("main").getClientRects().length,
        split: all("figure, tbody tr").filter((each) => each.getClientRects().length > 1).map((each) => each.innerText),
        lastOnPage: all("h2, h3").filter((each) => next(each) && pageOf(next(each)) !== pageOf(each)).map((each) => each.innerText),
      });
    }`);
    assert.deepEqual({ split, lastOnPage }, { split: [], lastOnPage: [] });
    // Only pages repeat a table's headings, so there may be a few more of them.
    assert.ok(
      Math.abs(pageCount / Number(columnCount) - 1) < 0.1,
      `${pageCount} pages, ${String(columnCount)} columns`,
    );
    const names = await page.locator("section:first-of-type figcaption h3").allInnerTexts();
    assert.deepEqual(
      names,
      ["X̄ chart", "R chart", "Histogram"].map((kind) => `${kind} of ${worst}${at}`),
    );
  });
}

test("six charts print on at most seven pages, and say once how the file was read", { skip: noBrowser }, async (t) => {
  const rows = Array.from(
    { length: 750 },
    (_, i) => `Lathe ${i % 6},length,${Math.floor(i / 30)},${10 + ((i ** 2 * 7) % 31) / 1000}`,
  );
  writeFileSync(join(folder, "lathes.csv"), ["station,characteristic,sample,value", ...rows].join("\n"));
  const out = join(folder, "lathes");
  await runDemo(out, "lathes.csv");
  const page = await openReport(t, 1280, out);
  assert.equal(await page.locator("section").count(), 6);
  assert.equal(await page.getByText("25 subgroups of 5").count(), 1);
  for (const format of ["A4", "Letter"]) {
    const pageCount = (await page.pdf({ format })).toString("latin1").match(/\/Type \/Page\b/g)?.length;
    assert.ok(Number(pageCount) <= 7, `${pageCount} pages of ${format}`);
  }
});

test("a click selects the suggested rows of the plan, and nothing else", { skip: noBrowser }, async (t) => {
  const page = await openReport(t, 1280);
  await page.click("aside code");
  const copied = await page.evaluate<string>("String(getSelection())");
  assert.deepEqual(Object.keys(JSON.parse(copied) as object), ["colour"]);
});

test("the terminal and the top of the report say how a table was read", { skip: noBrowser }, async (t) => {
  writeFileSync(join(folder, "parts.csv"), "No.,Part 1,Part 2\n1,10.01,10.05\n2,10.02,10.06\n3,10.01,10.07");
  const plan = join(folder, "one-row.json");
  writeFileSync(plan, JSON.stringify({ length: limits }));
  const out = join(folder, "parts");
  for (const [options, expected] of [
    [[], /row by row.*"Part 1" to "Part 2".*with --subgroup columns.*3 subgroups of 2, one per row/s],
    [["--subgroup", "columns"], /"Part 1" to "Part 2" is read as one subgroup.*2 subgroups of 3, one per column/s],
  ] as const) {
    assert.match((await runDemo(out, "parts.csv", "--plan", plan, ...options)).stdout, expected);
    const page = await openReport(t, 680, out);
    for (const media of ["screen", "print"] as const) {
      await page.emulateMedia({ media });
      assert.match(await page.locator(".overview + aside:visible").allInnerTexts().then(String), expected);
    }
  }
});

test("the terminal does not count readings that were not judged", () => {
  assert.match(stdout, /^colour at .* 1500 +– +– +not judged /m);
});

test("violations.csv has a byte order mark, times as typed, rounded points and no formula", () => {
  const csv = readFileSync(join(folder, "violations.csv"), "utf8");
  assert.ok(csv.startsWith("\uFEFFline,"));
  assert.ok(csv.includes(`\n3127,2026-03-02 08:05:00,'=Grinding cell north 1,"${worst}",10.198,specification,`));
  assert.doesNotMatch(csv, /\.\d{7}/);
});

test("--out refuses a file in plain words", async () => {
  await assert.rejects(runDemo(join(folder, "m.csv")), {
    code: 2,
    stderr: /^Cannot create the folder .*m\.csv: .*--out/m,
  });
});
