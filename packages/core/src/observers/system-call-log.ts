// Tested in test/integration/client-and-server/call-log.test.ts.
import type { CallEnd, CallOptions } from "../contract/call-options.ts";
import { plainOptions } from "../contract/plain-options.ts";
import { checkOptions, type OptionNames } from "../support/check-options.ts";
import { callLine, type LineStyle, type LoggedCall, unknownMethodLine } from "./call-log-line.ts";
import type { Observer } from "./observer.ts";

/** Options of {@link callLog}. */
export interface CallLogOptions {
  /**
   * Also prints the messages of errors and validators. Use it only with test data, because a message can quote a secret
   * from the request. Default false.
   */
  readonly errorText?: boolean | undefined;
}

type ClientMethod = (request: unknown, options?: CallOptions) => unknown;

const optionNames: OptionNames<CallLogOptions> = { errorText: "boolean" };

/**
 * Creates an observer that prints a line with `console.log` for each call that ends, for development. Pass it to
 * `observeProcess`, or as the `observer` of one client or server. A fetch client has no observers, so use `wrap`.
 *
 * Requests, replies and metadata are not printed, except the keys that lead to an invalid value, and the name of an
 * unknown method. The format of the lines may change, so do not parse them.
 *
 * @remarks An open subscription has no line yet. A server prints a line for each attempt. A client prints one line for
 * the whole call, with a note such as `attempt 3` after retries. Line breaks and control characters are escaped.
 *
 * @example
 * ```ts
 * observeProcess(callLog());
 * const shop = callLog().wrap(createFetchClient(Shop, { url: "/rpc" }));
 * ```
 * @throws TypeError for an unknown option
 */
export function callLog(options: CallLogOptions = {}): Observer & {
  /** Returns a copy of a fetch client that logs its calls. The original client logs nothing. */
  wrap<Client extends Readonly<Record<string, (request: never, options?: never) => unknown>>>(client: Client): Client;
} {
  checkOptions("callLog", options, optionNames);
  const style: LineStyle = { errorText: options.errorText === true, colors: hasColors() };
  // With no second argument, `console.log` does not interpret a peer's `%s` or `%c`.
  const print = (call: LoggedCall): void => console.log(callLine(call, style));

  return {
    serverCall() {
      const startMs = performance.now();
      return {
        onEnd({ method: { service, name }, attempt }, code, error) {
          const elapsedMs = performance.now() - startMs;
          print({ side: "server", service, method: name, elapsedMs, attempt, code, error });
        },
      };
    },
    clientCall() {
      return {
        onEnd({ method: { service, name }, elapsedMs, attempt }, error) {
          print({ side: "client", service, method: name, elapsedMs, attempt, code: error?.code, error });
        },
      };
    },
    unknownMethod({ message }) {
      console.log(unknownMethodLine(message, style));
    },
    wrap(client) {
      const methods = Object.entries(client).map(([name, method]) => [name, withLog(method as ClientMethod, print)]);
      return Object.fromEntries(methods) as typeof client;
    },
  };
}

/** Logs through the option `onEnd`, so that the caller gets the method's own promise or stream. */
function withLog(call: ClientMethod, print: (call: LoggedCall) => void): ClientMethod {
  return (request, options) => {
    const own = plainOptions(options ?? {});
    function onEnd(end: CallEnd): void {
      const { record, error } = end;
      const { service, method, elapsedMs, attempts } = record;
      print({ side: "client", service, method, elapsedMs, attempt: attempts.length, code: error?.code, error });
      // The client reports the rejection of an async callback only if it gets the promise.
      return own.onEnd?.call(options, end);
    }
    return call(request, { ...own, onEnd });
  };
}

/** Whether the standard output is a terminal with colors. Node's answer respects `NO_COLOR` and `TERM`. */
function hasColors(): boolean {
  const { process } = globalThis as { process?: { stdout?: { hasColors?(): boolean } } };
  return process?.stdout?.hasColors?.() === true;
}
