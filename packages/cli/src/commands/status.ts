/** `pipit status`: asks every instance in a registry, or one server, for its state. */
import type { Credentials } from "@pipit/client";
import { isRpcError } from "@pipit/core";
import { escapeLine, getOrInsert } from "@pipit/core/internal";
import type { InstanceView } from "@pipit/registry";
import { describeRefusal, operatorCredentials, withAdmin } from "../remote/admin-client.ts";
import { addressOf, type Listing, listInstances } from "../remote/cluster.ts";
import { matchesName } from "../contracts/contracts.ts";
import { messageWithFlags } from "../shell/hints.ts";
import { registryOf, type Remote } from "../remote/remote.ts";
import { type InstanceReport, readReport, type StatusRow } from "./status-report.ts";
import { statusTable } from "./status-table.ts";
import { isHttpUrl } from "../support/http-url.ts";
import { UsageError } from "../support/usage-error.ts";

/** How long an instance may take to answer, unless `--timeout-ms` is given. */
const defaultTimeoutMs = 3000;
/** Most instances that are asked at once, which bounds the open sockets. */
const maxConcurrency = 64;
/** Most rows of one registry entry, so that one peer cannot flood the output. */
const maxServices = 256;

/** An instance's report, or why there is none. */
type Answer = InstanceReport | string;

/** Prints a row for each service of each instance, as a table or as lines of JSON. */
export async function printStatus(remote: Remote): Promise<void> {
  const { options, terminal } = remote;
  const rows = await findRows(remote, operatorCredentials(options, terminal.environment));
  if (typeof rows === "string") return terminal.printError(rows);
  const { compare } = new Intl.Collator("en", { numeric: true });
  rows.sort((a, b) => compare(a.service, b.service) || compare(a.address, b.address));
  const lines = options.json ? rows.map((row) => escapeLine(JSON.stringify(row))) : statusTable(rows, terminal.columns);
  for (const line of lines) await terminal.print(line);
}

/** The rows for a registry or a server, or why there are none. `HOST:PORT` may be a gossip member or a server. */
async function findRows(remote: Remote, credentials: Credentials | undefined): Promise<StatusRow[] | string> {
  const { address, name, options, terminal } = remote;
  const registry = registryOf(address);
  const isServer = /^(?:pipit:\/\/|unix:)/.test(address) || isHttpUrl(address);
  if (registry === undefined && isServer) return serverRows(remote, credentials);
  let listing: Listing;
  try {
    listing = await listInstances(registry ?? address, name, options, terminal, "contract");
  } catch (gossipError) {
    if (!/^(?:[\w.-]+|\[.+\]):\d+$/.test(address)) throw gossipError;
    return serverRows(remote, credentials).catch((error: unknown) => {
      const Failure = gossipError instanceof UsageError ? UsageError : Error;
      throw new Failure(`${messageWithFlags(error)}\nAs a gossip address: ${messageWithFlags(gossipError)}`);
    });
  }
  return listing.instances.length === 0 ? listing.whyNone : registryRows(listing, remote, credentials);
}

/** @throws Error if the server gives no report */
async function serverRows(remote: Remote, credentials: Credentials | undefined): Promise<StatusRow[] | string> {
  const address = remote.address.replace(/^pipit:\/\/|\/$/g, "");
  const answer = await ask(address, remote, credentials);
  if (typeof answer === "string") throw new Error(escapeLine(`Cannot get the status of ${address}: ${answer}`));
  const { id = address, tag, services, ...clients } = answer;
  const wanted = services.filter(({ service }) => matchesName(service, remote.name));
  if (wanted.length > maxServices) throw new Error(`${address} has over ${maxServices} services; name one`);
  if (wanted.length === 0) return `${address} has no ${remote.name === undefined ? "services" : "such service"}`;
  return wanted.map((each) => ({ id, address, tag, ...each, ...clients }));
}

async function registryRows(
  { instances, hasOwnNames }: Listing,
  remote: Remote,
  credentials: Credentials | undefined,
): Promise<StatusRow[]> {
  const answers = new Map<string, Promise<Answer>>();
  const rows: StatusRow[] = [];
  // The workers share one iterator. A server with several services is asked once.
  const queue = instances.values();
  const work = async (): Promise<void> => {
    for (const instance of queue) {
      const address = addressOf(instance);
      const { protocols } = instance;
      const answer =
        protocols?.includes("pipit") === false
          ? `no admin service over ${protocols.join(", ")}`
          : await getOrInsert(answers, address, () => ask(address, remote, credentials));
      const isWanted = (service: string): boolean =>
        hasOwnNames ? matchesName(service, remote.name) : service === instance.service;
      rows.push(...rowsOf(instance, answer, isWanted));
    }
  };
  await Promise.all(Array.from({ length: maxConcurrency }, work));
  return rows;
}

async function ask(address: string, remote: Remote, credentials: Credentials | undefined): Promise<Answer> {
  const { timeoutMs = defaultTimeoutMs } = remote.options;
  const server = { ...remote, server: address, options: { ...remote.options, timeoutMs } };
  try {
    return readReport(await withAdmin(server, credentials, (admin) => admin.status({})));
  } catch (error) {
    if (isRpcError(error) && error.code === "deadline_exceeded") return `no answer within ${timeoutMs} ms`;
    // The row has the address already, and the method and the attempt are of no interest.
    const text = messageWithFlags(error)
      .slice(0, 1000)
      .replace(/^Cannot connect to \S+ | \(pipit\.Admin\/.*/g, "");
    return describeRefusal(error) ?? (isRpcError(error) && error.code === "unavailable" ? `no answer: ${text}` : text);
  }
}

function rowsOf(instance: InstanceView, answer: Answer, isWanted: (service: string) => boolean): StatusRow[] {
  const { service, id, tag, weight, state: registryState } = instance;
  const listed = { service, id, address: addressOf(instance), tag, registryState, weight };
  if (typeof answer === "string") return [{ ...listed, problem: answer }];
  const { services, calls, ejections } = answer;
  const wanted = new Map(services.filter((each) => isWanted(each.service)).map((each) => [each.service, each]));
  if (wanted.size > maxServices) return [{ ...listed, problem: `over ${maxServices} services` }];
  const rows = [...wanted.values()].map((each) => ({ ...listed, ...each, calls, ejections }));
  return rows.length > 0 ? rows : [{ ...listed, problem: "the server does not have this service" }];
}
