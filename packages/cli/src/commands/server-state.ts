import type { PipitClient } from "@pipit/client";
import { isRpcError } from "@pipit/core";
import { escapeLine } from "@pipit/core/internal";
import { Health, type HealthReply, Reflection } from "@pipit/server";
import { givenApi } from "../remote/api.ts";
import { addressesOf, requireInstances } from "../remote/cluster.ts";
import { UsageError } from "../shell/command-line.ts";
import { matchesName, requireReflection } from "../contracts/contracts.ts";
import { isHiddenByHttp, messageWithFlags } from "../shell/hints.ts";
import { toJson } from "../messages/json-values.ts";
import { probeReadiness } from "../remote/node-readiness.ts";
import { registryOf, type Remote, withClient } from "../remote/remote.ts";
import { isHttpUrl } from "../support/http-url.ts";

/** The polling interval of `health --watch`, in milliseconds. */
const watchEveryMs = 1000;

/** Prints the health status of a server. Returns true if it is serving. */
export async function printHealth(client: PipitClient, remote: Remote): Promise<boolean> {
  const reply = await check(client, remote);
  await remote.terminal.print(toJson(reply));
  return reply.status === "serving";
}

/** Polls the health status of a server until the process ends, and prints each change. */
export async function watchHealth(client: PipitClient, remote: Remote): Promise<never> {
  const { terminal } = remote;
  let last = "";
  for (;;) {
    const line = await check(client, remote).then(toJson, (error: unknown) => {
      if (!isRpcError(error) || (error.code !== "unavailable" && error.code !== "deadline_exceeded")) throw error;
      return toJson({ status: error.code });
    });
    if (line !== last) await terminal.print(line);
    last = line;
    await terminal.pause(watchEveryMs);
  }
}

/**
 * Prints the statistics of a server, or of each instance in a registry. Returns false if an instance did not report them.
 *
 * @throws UsageError if reflection is disabled
 */
export async function printStats(remote: Remote): Promise<boolean> {
  const { address, name, options, terminal } = remote;
  const { metadata, timeoutMs, tag } = options;
  const api = await givenApi({ ...options, contract: undefined });
  const statsAt = (server?: string): Promise<string> =>
    withClient({ ...remote, server }, api, (client) =>
      requireReflection(client.call(Reflection.methods.stats, {}, { metadata, timeoutMs })),
    ).then(toJson);
  const registry = registryOf(address);
  if (registry === undefined && name !== undefined) throw new UsageError(`Unexpected argument "${name}" for stats`);
  if (registry === undefined) return terminal.print(await statsAt()).then(() => true);
  const instances = await requireInstances(registry, name, options, terminal);
  const tagged = instances.filter((instance) => tag !== undefined && instance.tag === tag);
  let isComplete = true;
  for (const server of addressesOf(tagged.length > 0 ? tagged : instances)) {
    await statsAt(server).then(terminal.print, (error: unknown) => {
      isComplete = false;
      terminal.printError(escapeLine(`${server}: ${messageWithFlags(error)}`));
    });
  }
  return isComplete;
}

/** Checks a server's health. HTTP hides the health service by default, but answers `GET /readyz` for the whole server. */
async function check(client: PipitClient, remote: Remote): Promise<Pick<HealthReply, "status">> {
  const { address, name, options } = remote;
  try {
    return await callHealth(client, remote);
  } catch (error) {
    if (!isHiddenByHttp(error) || !isHttpUrl(address) || options.idl !== undefined) throw error;
    if (name !== undefined) {
      const text =
        "Over HTTP, the health of a service needs http({ services: [Health, …] }). Omit the service to check the server";
      throw new UsageError(text, { cause: error });
    }
    const status = await probeReadiness(address, options);
    if (status === undefined) throw error;
    return { status };
  }
}

/** Calls the health service. The name of the service to check may omit its package. */
async function callHealth(client: PipitClient, { name: service, options }: Remote): Promise<HealthReply> {
  const { metadata, timeoutMs } = options;
  const ask = (request: { service?: string }) => client.call(Health.methods.check, request, { metadata, timeoutMs });
  if (service === undefined) return ask({});
  return ask({ service }).catch(async (error: unknown) => {
    if (!isRpcError(error) || error.code !== "not_found") throw error;
    const { services } = await ask({});
    if (!services.some((name) => matchesName(name, service))) throw error;
    return ask({ service: fullServiceName(services, service) });
  });
}

/** The full name of one of a server's services. @throws Error if there is none, UsageError if there are several */
export function fullServiceName(services: readonly string[], name: string): string {
  const found = services.includes(name) ? [name] : services.filter((each) => matchesName(each, name));
  if (found.length > 1) throw new UsageError(`"${name}" is ambiguous: ${found.join(", ")}`);
  if (found[0] === undefined) throw new Error(`No service "${name}" here. The server has: ${services.join(", ")}`);
  return found[0];
}
