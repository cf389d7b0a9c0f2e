import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import type { FileFormat } from "./measurements/measurements-file.ts";
import type { LineRange } from "./measurements/raw-rows.ts";
import { NeedsOption } from "./measurements/refuse.ts";
import { maxSubgroup } from "./statistics/constants.ts";

/* The demo's command line. See README.md. */

const usage = `Usage: npm run demo -- [options]
  --port N       port of the page (default: the system chooses)
  --headless     no page: cause some faults, end them, and print the results
  --seconds N    length of a headless run (default 20)
  --seed N       seed of the simulated measurements (default 1)
  --csv FILE     charts a file with columns such as timestamp,station,characteristic,value
                 or date,sample,value or sample,x1,x2,x3, or with one column
  --value NAMES  its column with the readings, or several that make a subgroup: left,middle,right
                 (without a header, the columns are A, B, C)
  --subgroup X   the column that groups its readings, or the subgroup size (1: individual values),
                 or "columns" if each column is a subgroup
  --characteristic NAME, --station NAME, --time NAME
                 its columns for these, if they have other headings; date and time apart: --time day,clock
                 (none: all rows measure the same, or come from one station)
  --skip LINES   its lines to leave out, such as 2-4,31
  --keep LINES   its lines that are samples, although their labels have no number or name a statistic
  --header LINE  the line of its header (0: it has none), where the file leaves it open
  --separator S  comma, semicolon, tab, bar, space or none, likewise
  --encoding E   its encoding, such as windows-1252, gb18030 or utf-16 (default: utf-8)
  --dates ORDER  dmy, mdy or ymd: how to read its dates such as 03/02/26, where the file leaves it open
  --decimal MARK point or comma: how to read its numbers such as 1.234, likewise
  --plan FILE    control plan as JSON (default: the simulated line's; with --csv, none)
  --out FOLDER   folder for the report on a file (default: report)`;

/** The folder in which the command was typed. npm changes to that of the package. */
const userFolder = process.env["INIT_CWD"] ?? process.cwd();

const demoFolder = fileURLToPath(new URL("../", import.meta.url));

const exitCodes = { ok: 0, failed: 1, usage: 2, interrupted: 130 } as const;

process.exitCode = await main();

async function main(): Promise<number> {
  const options = readOptions();
  if (options === usage) {
    console.log(usage);
    return exitCodes.ok;
  }
  if (typeof options === "string") return printUsageError(options);
  const interrupted = new AbortController();
  const interrupt = (): void => interrupted.abort();
  process.once("SIGINT", interrupt).once("SIGTERM", interrupt);
  try {
    const isOk = await run(options, interrupted.signal);
    // With the page, Ctrl-C is the normal end. Other runs end by themselves, so it interrupts them.
    if (isEndless(options)) return exitCodes.ok;
    if (interrupted.signal.aborted) return exitCodes.interrupted;
    return isOk ? exitCodes.ok : exitCodes.failed;
  } catch (error) {
    if (interrupted.signal.aborted) return isEndless(options) ? exitCodes.ok : exitCodes.interrupted;
    if (error instanceof NeedsOption) {
      return printUsageError(`${error.message}. For example:\n  ${commandWith(error.option, error.example)}`);
    }
    return printUsageError((error as Error).message);
  } finally {
    process.removeListener("SIGINT", interrupt).removeListener("SIGTERM", interrupt);
  }
}

/** The command that the user typed, with `option` set to `value`. */
function commandWith(option: string, value: string): string {
  const others = process.argv
    .slice(2)
    .filter((word, index, all) => word.split("=")[0] !== option && all[index - 1] !== option);
  const quoted = (word: string): string =>
    process.platform === "win32" ? `"${word}"` : `'${word.replaceAll("'", "'\\''")}'`;
  const words = [...others, option, value].map((word) => (/^[\w./:,=-]+$/.test(word) ? word : quoted(word)));
  return `npm run demo -- ${words.join(" ")}`;
}

function isEndless({ csv, headless }: Options): boolean {
  return csv === undefined && !headless;
}

/**
 * Says what begins, and only then loads the rest of the program, which takes a moment.
 *
 * @returns whether all checks passed
 */
async function run(options: Options, signal: AbortSignal): Promise<boolean> {
  const { csv, format, plan, out, headless, seconds, seed, port } = options;
  if (csv !== undefined) {
    console.log(`Reading ${csv} …`);
    const { runFile } = await import("./report/run-file.ts");
    const planPath = plan ?? (csv === dataFile("measurements.csv") ? dataFile("limits.json") : undefined);
    await runFile({ csvPath: csv, format, planPath, out, signal });
    return true;
  }
  console.log("Pipit's demo: a factory line as a dozen processes on this machine, which find each other by gossip.");
  const planPath = plan ?? dataFile("line.json");
  if (headless) {
    const { runHeadless } = await import("./headless/run-headless.ts");
    return runHeadless({ planPath, seconds, seed, signal });
  }
  const { runLive } = await import("./run-live.ts");
  await runLive({ planPath, seed, port, signal });
  return true;
}

interface Options {
  readonly port: number;
  readonly headless: boolean;
  readonly seconds: number;
  readonly seed: number;
  readonly csv: string | undefined;
  /** What `--value`, `--encoding`, `--dates` and the like say of the file. */
  readonly format: FileFormat;
  readonly plan: string | undefined;
  readonly out: string;
}

/** The options; for `--help` the usage, and for wrong ones the error message. */
function readOptions(): Options | string {
  try {
    const { values } = parseArgs({
      options: {
        port: { type: "string" },
        headless: { type: "boolean" },
        seconds: { type: "string" },
        seed: { type: "string" },
        csv: { type: "string" },
        value: { type: "string", multiple: true },
        subgroup: { type: "string" },
        characteristic: { type: "string" },
        station: { type: "string" },
        time: { type: "string" },
        skip: { type: "string" },
        keep: { type: "string" },
        header: { type: "string" },
        separator: { type: "string" },
        encoding: { type: "string" },
        dates: { type: "string" },
        decimal: { type: "string" },
        plan: { type: "string" },
        out: { type: "string" },
        help: { type: "boolean" },
      },
    });
    if (values.help === true) return usage;
    const byColumn = values.subgroup === "columns";
    const subgroup = byColumn ? undefined : values.subgroup;
    return {
      port: wholeNumber("--port", values.port ?? "0", 0, 65_535),
      headless: values.headless ?? false,
      seconds: wholeNumber("--seconds", values.seconds ?? "20", 5, 86_400),
      seed: wholeNumber("--seed", values.seed ?? "1", 0, 0xffff_ffff),
      csv: values.csv === undefined ? undefined : inputFile(values.csv),
      format: {
        value: values.value,
        subgroup: /^[-\d.]+$/.test(subgroup ?? "")
          ? wholeNumber("--subgroup", subgroup ?? "", 1, maxSubgroup)
          : subgroup,
        byColumn,
        characteristic: values.characteristic,
        station: values.station,
        time: values.time,
        skip: lineRanges("--skip", values.skip),
        keep: lineRanges("--keep", values.keep),
        header: values.header === undefined ? undefined : wholeNumber("--header", values.header, 0, 1_000_000),
        separator: oneOf("--separator", values.separator, {
          comma: "comma",
          semicolon: "semicolon",
          tab: "tab",
          bar: "bar",
          space: "space",
          none: "none",
        }),
        encoding: values.encoding,
        dates: oneOf("--dates", values.dates, { dmy: "dmy", mdy: "mdy", ymd: "ymd" }),
        decimal: oneOf("--decimal", values.decimal, { point: ".", comma: "," }),
      },
      plan: values.plan === undefined ? undefined : inputFile(values.plan),
      out: resolve(userFolder, values.out ?? "report"),
    };
  } catch (error) {
    return `${(error as Error).message}\n${usage}`;
  }
}

function dataFile(name: string): string {
  return join(demoFolder, "data", name);
}

/** A path as the user means it. The demo's own samples are found from anywhere, as `data/measurements.csv`. */
function inputFile(path: string): string {
  const users = resolve(userFolder, path);
  const ours = resolve(demoFolder, path);
  return !existsSync(users) && existsSync(ours) ? ours : users;
}

function oneOf<T>(option: string, text: string | undefined, meanings: Readonly<Record<string, T>>): T | undefined {
  if (text === undefined || Object.hasOwn(meanings, text)) return meanings[text ?? ""];
  throw new Error(`${option}: expected ${Object.keys(meanings).join(" or ")}, got ${JSON.stringify(text)}`);
}

function lineRanges(option: string, text: string | undefined): LineRange[] | undefined {
  return text?.split(",").map((range) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(range.trim()) ?? [];
    if (Number(first) <= Number(last)) return [Number(first), Number(last)];
    throw new Error(`${option}: expected lines such as 2-4,31, got ${JSON.stringify(text)}`);
  });
}

function wholeNumber(option: string, text: string, min: number, max: number): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < min || number > max) {
    throw new Error(`${option}: expected a whole number from ${min} to ${max}, got ${JSON.stringify(text)}`);
  }
  return number;
}

function printUsageError(message: string): number {
  console.error(message);
  return exitCodes.usage;
}
