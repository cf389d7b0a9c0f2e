/* oxlint-disable no-restricted-imports -- the benchmark runs the scenarios of the tests */
// Plays the row that the first argument names, with the seed of the second, and sends its cells to the parent process.
// All shops share this event loop, so that late timers affect them alike.
import { monitorEventLoopDelay } from "node:perf_hooks";
import { play } from "../../test/stress/incidents/play.ts";
import { platforms } from "./platforms.ts";
import { type Row, rows } from "./rows.ts";

const resolutionMs = 10;

// The pools of an overloaded shop would work for minutes on calls that have timed out.
process.on("disconnect", () => process.exit());

const [name, seed] = process.argv.slice(2) as [string, string];
const row = rows[name] as Row;
const intervals = monitorEventLoopDelay({ resolution: resolutionMs });
intervals.enable();
const cells = await Promise.all(
  Object.keys(platforms).map(async (column) => {
    const platform = row.platforms[column];
    return platform === undefined ? "" : row.cellOf(await play(row.scenario, platform, Number(seed)));
  }),
);
process.send?.([row.title, ...cells, (intervals.mean / 1e6 - resolutionMs).toFixed(1)]);
