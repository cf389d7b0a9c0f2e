import type { PipitClient } from "@pipit/client";
import { isRpcError } from "@pipit/core";
import { Health, Reflection } from "@pipit/server";
import type { CommandOptions } from "./command-line.ts";
import { requireReflection } from "./contracts.ts";
import { toJson } from "./json-values.ts";
import type { Terminal } from "./terminal.ts";

/** The polling interval of `health --watch`, in milliseconds. */
const watchEveryMs = 1000;

/** Prints the health status of a server. Returns true if it is serving. */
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

/** Polls the health status of a server until the process ends, and prints each change. */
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

/** Prints the statistics of a server. @throws UsageError if reflection is disabled */
export async function printStats(client: PipitClient, options: CommandOptions, terminal: Terminal): Promise<void> {
  const { metadata, timeoutMs } = options;
  await terminal.print(
    toJson(await requireReflection(client.call(Reflection.methods.stats, {}, { metadata, timeoutMs }))),
  );
}

function check(client: PipitClient, service: string | undefined, { metadata, timeoutMs }: CommandOptions) {
  return client.call(Health.methods.check, service === undefined ? {} : { service }, { metadata, timeoutMs });
}
