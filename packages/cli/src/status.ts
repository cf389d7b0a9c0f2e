/** `pipit status`: asks every instance in a registry for its state. */
import type { Credentials } from "@pipit/client";
import { isRpcError } from "@pipit/core";
import { escapeLine, getOrInsert, messageOf } from "@pipit/core/internal";
import type { InstanceView } from "@pipit/registry";
import { describeRefusal, operatorCredentials, withAdmin } from "./admin-client.ts";
import { addressOf, listInstances } from "./cluster.ts";
import { matchesName } from "./contracts.ts";
import type { Remote } from "./remote.ts";
import { type InstanceReport, readReport, type StatusRow } from "./status-report.ts";
import { statusTable } from "./status-table.ts";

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
  const { name, options, terminal } = remote;
  const credentials = operatorCredentials(options, terminal.environment);
  const { instances, whyNone, hasOwnNames } = await listInstances(remote.address, name, options, terminal);
  if (instances.length === 0) return terminal.printError(whyNone);
  const answers = new Map<string, Promise<Answer>>();
  const rows: StatusRow[] = [];
  // The workers share one iterator. A server with several services is asked once.
  const queue = instances.values();
  const work = async (): Promise<void> => {
    for (const instance of queue) {
      const answer = await getOrInsert(answers, addressOf(instance), () => ask(instance, remote, credentials));
      rows.push(
        ...rowsOf(instance, answer, (service) =>
          hasOwnNames ? matchesName(service, name) : service === instance.service,
        ),
      );
    }
  };
  await Promise.all(Array.from({ length: maxConcurrency }, work));
  const { compare } = new Intl.Collator("en", { numeric: true });
  rows.sort((a, b) => compare(a.service, b.service) || compare(a.address, b.address));
  const lines = options.json ? rows.map((row) => escapeLine(JSON.stringify(row))) : statusTable(rows, terminal.columns);
  for (const line of lines) await terminal.print(line);
}

async function ask(instance: InstanceView, remote: Remote, credentials: Credentials | undefined): Promise<Answer> {
  if (instance.protocols?.includes("pipit") === false) return `no admin service over ${instance.protocols.join(", ")}`;
  const { timeoutMs = defaultTimeoutMs } = remote.options;
  const server = { ...remote, server: addressOf(instance), options: { ...remote.options, timeoutMs } };
  try {
    return readReport(await withAdmin(server, credentials, (admin) => admin.status({})));
  } catch (error) {
    if (isRpcError(error) && error.code === "deadline_exceeded") return `no answer within ${timeoutMs} ms`;
    // The row has the address already, and the method and the attempt are of no interest.
    const text = messageOf(error)
      .slice(0, 1000)
      .replace(/^Cannot connect to \S+ |; the call option .*| \(pipit\.Admin\/.*/g, "");
    return describeRefusal(error) ?? (isRpcError(error) && error.code === "unavailable" ? `no answer: ${text}` : text);
  }
}

function rowsOf(instance: InstanceView, answer: Answer, isWanted: (service: string) => boolean): StatusRow[] {
  const { service, id, tag, state: registryState } = instance;
  const listed = { service, id, address: addressOf(instance), tag, registryState };
  if (typeof answer === "string") return [{ ...listed, problem: answer }];
  const { services, ...clients } = answer;
  const wanted = new Map(services.filter((each) => isWanted(each.service)).map((each) => [each.service, each]));
  if (wanted.size > maxServices) return [{ ...listed, problem: `over ${maxServices} services` }];
  const rows = [...wanted.values()].map((each) => ({ ...listed, ...each, ...clients }));
  return rows.length > 0 ? rows : [{ ...listed, problem: "the server does not have this service" }];
}
