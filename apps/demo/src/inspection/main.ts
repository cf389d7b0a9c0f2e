import { isRpcError } from "pipit";
import { Charts, Inspection } from "../contracts/index.ts";
import { readControlPlan } from "../control-plan.ts";
import { chartsOf } from "../processes/connect.ts";
import { runProcess } from "../processes/run-process.ts";
import { Forwarder } from "./forwarder.ts";
import { judge } from "./judge.ts";

/* The main file of an instance of the inspection: `demo.Inspection`. */

/** How long a batch may take, in milliseconds. That includes the start of the charts on a busy machine. */
const recordTimeoutMs = 60_000;

await runProcess(({ settings, client }) => {
  const plan = readControlPlan(settings.planPath);
  const charts = chartsOf(client);
  return {
    serve: (server) =>
      server.handle(Inspection, {
        async submit(measurements, context) {
          // By default, all calls made here would share the three retries of the stream's call tree. That suits a short call, but not a
          // stream that lasts long. So each batch gets its own context with three retries. It still ends when the station's stream does.
          const { signal, traceparent, criticality } = context;
          const forwarder = new Forwarder((characteristic, batch) => {
            const outer = {
              signal,
              traceparent,
              criticality,
              deadlineMs: Number.POSITIVE_INFINITY,
              retries: { left: 3 },
            };
            return charts.record(
              { characteristic, measurements: batch },
              { hashKey: characteristic, context: outer, timeoutMs: recordTimeoutMs },
            );
          });
          let recorded = 0;
          try {
            // The next measurement is read only when there is room. That is the back-pressure, and it reaches the gauge.
            for await (const { characteristic, ...measurement } of measurements) {
              const verdict = judge(measurement.value, plan.get(characteristic) ?? {});
              await forwarder.add(characteristic, { ...measurement, verdict });
              recorded++;
            }
            await forwarder.flush();
          } catch (error) {
            if (isRpcError(error, Charts.methods.record)) throw context.error("unknownCharacteristic", error.data);
            throw error;
          }
          return { recorded };
        },

        // #region handler
        judge({ characteristic, value }, context) {
          const specification = plan.get(characteristic);
          if (specification === undefined) {
            throw context.error(
              "unknownCharacteristic",
              { characteristic },
              { message: `No row for "${characteristic}" in the control plan` },
            );
          }
          return { verdict: judge(value, specification) };
        },
        // #endregion

        plan: () => ({ specifications: [...plan.values()] }),
      }),
  };
});
