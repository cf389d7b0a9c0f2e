/// <reference lib="esnext.temporal" />
// A Temporal value arrives as the `java.time` class of the same meaning, and the other way round.
import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import { array, createClient, service, string, struct, temporal, unary } from "pipit";
import { freePort } from "../../../tooling/free-port.ts";
import { JavaPeer } from "./java-peer.ts";

type Texts = readonly [temporal: string, java: string];

/** The fields of `Ledger.Times`, each with its classes and the texts of some values. */
const fields: readonly (readonly [name: string, type: unknown, javaClass: string, ...samples: Texts[]])[] = [
  ["instant", Temporal.Instant, "Instant", ["1969-12-31T23:59:58.12345678Z", "1969-12-31T23:59:58.123456780Z"]],
  [
    "zoned",
    Temporal.ZonedDateTime,
    "ZonedDateTime",
    // The second 02:30 of that night.
    ["2030-10-27T02:30:00+01:00[Europe/Berlin]", "2030-10-27T02:30+01:00[Europe/Berlin]"],
    ["2030-01-31T06:00:00-05:00[-05:00]", "2030-01-31T06:00-05:00"],
    ["2030-01-31T06:00:00+00:00[UTC]", "2030-01-31T06:00Z[UTC]"],
  ],
  ["local", Temporal.PlainDateTime, "LocalDateTime", ["2030-01-31T12:00:00", "2030-01-31T12:00"]],
  ["day", Temporal.PlainDate, "LocalDate", ["2028-02-29", "2028-02-29"]],
  ["time", Temporal.PlainTime, "LocalTime", ["12:30:00", "12:30"], ["00:00:01.5", "00:00:01.500"]],
  ["month", Temporal.PlainYearMonth, "YearMonth", ["2030-01", "2030-01"]],
  ["birthday", Temporal.PlainMonthDay, "MonthDay", ["02-29", "--02-29"]],
  [
    "duration",
    Temporal.Duration,
    "Duration",
    ["-PT1H30M0.25S", "PT-1H-30M-0.25S"],
    ["PT49H0.000000001S", "PT49H0.000000001S"],
    ["PT0S", "PT0S"],
  ],
  ["period", Temporal.Duration, "Period", ["-P1Y2D", "P-1Y-2D"], ["P14M", "P14M"], ["PT0S", "P0D"]],
];

/** Each field's `i`th sample, or else its first. */
const samplesAt = (i: number): Texts[] => fields.map(([, , , ...samples]) => (samples[i] ?? samples[0]) as Texts);

const Times = struct(
  Object.fromEntries(
    fields.map(([name, type, javaClass]) => [
      name,
      struct({ value: temporal(type as typeof Temporal.Instant) }, { name: `java.time.${javaClass}` }),
    ]),
  ),
  { name: "org.acme.Ledger$Times" },
);
const BareTimes = struct(
  Object.fromEntries(fields.map(([name, type]) => [name, temporal(type as typeof Temporal.Instant)])),
);
const Ledger = service("org.acme.Ledger", {
  printTimes: unary(Times, array(string)),
  parseTimes: unary(array(string), Times),
});
const BareLedger = service("org.acme.Ledger", { parseTimes: unary(array(string), BareTimes) });
const overloads = { printTimes: ["org.acme.Ledger$Times"], parseTimes: ["java.util.List"] };

for (const version of ["2.7", "3.3"] as const) {
  test(`Dubbo ${version}`, { timeout: 600_000 }, async (t) => {
    const java = new JavaPeer({ version, program: "LedgerPeer" });
    t.after(() => java.stop());
    const port = await freePort();
    await java.ask(`provide dubbo:${port}`);

    for (const isGeneric of [false, true]) {
      const call = isGeneric ? "a generic" : "an ordinary";
      const transport = dubbo({ protocol: "dubbo", overloads: isGeneric ? {} : overloads });
      await using client = createClient({ target: `${host}:${port}`, defaults: { timeoutMs: 60_000 }, transport });

      await t.test(`Java gets the Temporal values of ${call} call`, async () => {
        for (const samples of [0, 1, 2].map(samplesAt)) {
          const entries = fields.map(([name, type], i) => {
            return [name, { value: (type as typeof Temporal.Instant).from(samples[i]?.[0] ?? "") }] as const;
          });
          const printed = await client.service(Ledger).printTimes(Object.fromEntries(entries));
          assert.deepEqual(
            printed,
            samples.map(([, text]) => text),
          );
        }
      });

      await t.test(`the reply to ${call} call has Temporal values`, async () => {
        // Without `--add-opens` for java.time, Java fails a generic call whose reply has a zone with a name.
        for (const samples of (isGeneric ? [1] : [0, 1, 2]).map(samplesAt)) {
          const texts = samples.map(([, text]) => text);
          const wrapped = Object.values(await client.service(Ledger).parseTimes(texts)).map(({ value }) => value);
          const bare = Object.values(await client.service(BareLedger).parseTimes(texts));
          for (const values of [wrapped, bare])
            assert.deepEqual(
              values.map((value) => value.toJSON()),
              samples.map(([text]) => text),
            );
        }
      });

      if (isGeneric) continue;
      await t.test("a zone that is only an offset keeps that offset", async () => {
        for (const [sent, expected] of [
          ["2030-01-31T06:00Z", "2030-01-31T06:00:00+00:00[UTC]"],
          ["2030-01-31T06:00+08:00[GMT+08:00]", "2030-01-31T06:00:00+08:00[+08:00]"],
          ["2030-01-31T06:00-03:30[UTC-03:30]", "2030-01-31T06:00:00-03:30[-03:30]"],
        ] as const) {
          const texts = samplesAt(0).map(([, text]) => text);
          const { zoned } = await client.service(BareLedger).parseTimes(texts.with(1, sent));
          assert.equal(zoned?.toJSON(), expected);
        }
      });
    }
  });
}
