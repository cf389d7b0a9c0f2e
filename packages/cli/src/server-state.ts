import type { PipitClient } from "@pipit/client";
import { isRpcError } from "@pipit/core";
import { Health, Reflection } from "@pipit/server";
import type { CommandOptions } from "./command-line.ts";
import { requireReflection } from "./contracts.ts";
import { toJson } from "./json-values.ts";
import type { Terminal } from "./terminal.ts";

/** Time between two checks of a watched server, in milliseconds. */
const watchEveryMs = 1000;

/** Prints whether a server takes calls. Returns whether it does. */
export async function printHealth(
  client: PipitClient,
  service: string | undefined,
  options: CommandOptions,
  terminal: Terminal,
): Promise<boolean> {
  const reply = await check(client, service, options);
  await terminal.print(toJson(reply));
  return reply.status === "serving";
}

/** Prints whether a server takes calls, and again whenever that changes, for ever. */
export async function watchHealth(
  client: PipitClient,
  service: string | undefined,
  options: CommandOptions,
  terminal: Terminal,
): Promise<never> {
  let last = "";
  for (;;) {
    const line = await check(client, service, options).then(toJson, (error: unknown) => {
      if (!isRpcError(error) || (error.code !== "unavailable" && error.code !== "deadline_exceeded")) throw error;
      return toJson({ status: error.code });
    });
    if (line !== last) await terminal.print(line);
    last = line;
    await terminal.pause(watchEveryMs);
  }
}

/** Prints what a server counts. @throws UsageError if it has no reflection */
export async function printStats(client: PipitClient, options: CommandOptions, terminal: Terminal): Promise<void> {
  const { metadata, timeoutMs } = options;
  await terminal.print(
    toJson(await requireReflection(client.call(Reflection.methods.stats, {}, { metadata, timeoutMs }))),
  );
}

function check(client: PipitClient, service: string | undefined, { metadata, timeoutMs }: CommandOptions) {
  return client.call(Health.methods.check, service === undefined ? {} : { service }, { metadata, timeoutMs });
}
