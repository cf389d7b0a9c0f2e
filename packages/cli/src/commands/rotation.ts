/** `pipit offline` and `pipit online`. */
import { describeRefusal, operatorCredentials, withAdmin } from "../remote/admin-client.ts";
import { registryOf, type Remote } from "../remote/remote.ts";
import { fullServiceName } from "./server-state.ts";
import { UsageError } from "../support/usage-error.ts";
import { printable } from "../shell/terminal.ts";

/** Most characters of the printed line, parts of which the server chooses. */
const maxLineChars = 400;

/**
 * Takes a server or one of its services out of rotation, or puts it back. Prints the state that results. Returns false
 * if `online` left a service offline.
 */
export async function setRotation(action: "offline" | "online", remote: Remote): Promise<boolean> {
  const { address, name, options, terminal } = remote;
  if (registryOf(address) !== undefined)
    throw new UsageError(`${action} takes the address of one instance. Find it with "pipit status"`);
  const credentials = operatorCredentials(options, terminal.environment);
  const { service, reply } = await withAdmin(remote, credentials, async (admin) => {
    const known = name === undefined ? [] : (await admin.status({})).services.map((each) => each.name);
    const request = name === undefined ? {} : { service: fullServiceName(known, name) };
    return { ...request, reply: await admin[action](request) };
  }).catch((error: unknown) => {
    const refusal = describeRefusal(error);
    throw refusal === undefined ? error : new Error(`Cannot set ${address} ${action}: ${refusal}`, { cause: error });
  });
  const { state } = reply.services.find((each) => each.name === service) ?? reply;
  const subject = service === undefined ? address : `${service} at ${address}`;
  const isStillOffline = action === "online" && state === "offline";
  const why = isStillOffline
    ? ": so is the whole server; omit the service to bring it back"
    : state === "not_ready"
      ? ": the application has called setServing(false)"
      : "";
  await terminal.print(printable(`${subject} is ${state}${why}. Calls in flight: ${reply.inFlight}`, maxLineChars));
  if (!reply.isAnnounced) terminal.printError("The registry has not confirmed the change, so clients may not know yet");
  return !isStillOffline;
}
