import { join } from "node:path";
import { ChangeSignal } from "@pipit/nodes/change-signal";
import { Charts, NonConformance } from "../contracts/index.ts";
import { readControlPlan } from "../control-plan.ts";
import { runProcess } from "../processes/run-process.ts";
import { ChartStore } from "./chart-store.ts";
import { chartHandlers } from "./handlers.ts";
import { openTickets } from "./ticket-opener.ts";

/* The main file of an instance of the control charts: `demo.Charts`. */

await runProcess(async ({ settings, client }) => {
  const plan = readControlPlan(settings.planPath);
  const store = await ChartStore.open(join(settings.dataDir, "charts.db"));
  const changes = new ChangeSignal();
  const handlers = chartHandlers({ owner: settings.id, plan, store, changes });

  const stopping = new AbortController();
  let opening: Promise<void> | undefined;
  return {
    serve: (server) => server.handle(Charts, handlers),
    start() {
      const tickets = client.service(NonConformance, { waitForReady: true });
      opening = openTickets({ owner: settings.id, store, tickets, changes, signal: stopping.signal });
    },
    async stop() {
      stopping.abort();
      await opening;
    },
    close: () => store.close(),
  };
});
