import { type Client, isRpcError } from "pipit";
import { type Charts, Inspection, type Source, type StationProgress, Stations } from "../contracts/index.ts";
import { chartsOf } from "../processes/connect.ts";
import { runProcess } from "../processes/run-process.ts";
import { numberOf } from "../processes/settings.ts";
import { Gauge } from "./gauge.ts";
import { type SimulatedStation, stationsOf } from "./simulated-line.ts";
import { type MeasurementSource, streamStation } from "./stream-station.ts";
import { reportTemperature } from "./thermometer.ts";

/* The main file of a process with measuring stations: `demo.Stations`. */

/** The stream of a station. */
interface StationFeed {
  readonly source: MeasurementSource;
  readonly progress: StationProgress;
  /** Number of measurements that were recorded before this process started. */
  readonly recorded: (sources: readonly Source[]) => number;
}

await runProcess(({ settings, client, registry }) => {
  const { seed, measurementsPerSecond } = settings;
  const feeds = stationsOf(numberOf(settings.id)).map((station) => simulated(station, seed, measurementsPerSecond));
  const stopping = new AbortController();
  let streaming: Promise<unknown> | undefined;
  return {
    serve: (server) =>
      server.handle(Stations, { progress: () => ({ stations: feeds.map(({ progress }) => progress) }) }),
    start() {
      const inspection = client.service(Inspection);
      const charts = chartsOf(client);
      const { signal } = stopping;
      streaming = Promise.all([
        ...feeds.map((feed) => run(feed, inspection, charts, signal)),
        ...feeds.map(({ progress }) => reportTemperature(progress.station, registry, signal)),
      ]);
    },
    async stop() {
      stopping.abort();
      await streaming;
    },
  };
});

async function run(
  { source, progress, recorded }: StationFeed,
  inspection: Client<typeof Inspection>,
  charts: Client<typeof Charts>,
  signal: AbortSignal,
): Promise<void> {
  try {
    // After a restart the station continues where it was. The charts may not run yet, so it waits for them.
    const { sources } = await charts.sources({}, { signal, timeoutMs: 60_000 });
    progress.acknowledged = recorded(sources);
    progress.measured = progress.acknowledged;
    await streamStation({ source, inspection, progress, signal });
  } catch (error) {
    if (signal.aborted) return;
    console.error(`Station ${progress.station} cannot go on: ${isRpcError(error) ? error.message : String(error)}`);
    process.exit(1);
  }
}

function simulated(station: SimulatedStation, seed: number, measurementsPerSecond: number): StationFeed {
  const characteristics = station.characteristics.map(({ characteristic }) => characteristic);
  return {
    source: new Gauge({ seed, station, perSecond: measurementsPerSecond }),
    progress: { station: station.name, characteristics, measured: 0, acknowledged: 0, resumed: 0, finished: false },
    // All measurements before the last one of a characteristic are recorded. So nothing is missing up to the lowest of these last ones.
    recorded: (sources) =>
      Math.min(
        ...characteristics.map(
          (name) =>
            sources.find((source) => source.station === station.name && source.characteristic === name)?.lastSequence ??
            0,
        ),
      ),
  };
}
