import type { Service } from "@pipit/core";
import { checkOptions, describeValue, enableContext, type OptionNames } from "@pipit/core/internal";
import { createFetchClient, type FetchClient } from "./fetch/fetch-client.ts";
import type { FetchClientOptions } from "./fetch/options.ts";
import { basePathKey, type HttpHandler } from "./server/adapters/http-handler.ts";

/** Options of {@link createLocalClient}. */
export type LocalClientOptions = Pick<FetchClientOptions, "headers" | "timeoutMs" | "maxMessageBytes">;

const optionNames: OptionNames<LocalClientOptions> = { headers: 1, timeoutMs: 1, maxMessageBytes: 1 };

/** Headers of a page's request that describe its own connection, body or call. `host` stays, for `locals`. */
const pageOnly = /^(?:connection|keep-alive|te|upgrade|expect|transfer-encoding|(?::|content-|connect-|pipit-).*)$/i;

/** No call has these. A link from another site would fail the origin check, and nothing would decompress a reply. */
const browserOnly = ["origin", "sec-fetch-site", "accept-encoding"];

/**
 * Creates a client for server components and other server-side rendering, which calls a mounted server in the same
 * process, without a port. It works like a fetch client: calls pass `locals`, `identify`, validation and interceptors,
 * and messages are copied. They run in the caller's async context. Cookies in reply metadata reach only `onMetadata`.
 *
 * There is no socket, so handlers see no peer address or client certificate. Identify users by their headers.
 *
 * @param handler what `httpHandler` returned
 * @param args for the function of the option `locals`, which first gets a `Request` with the call's headers
 * @example
 * ```ts
 * import { headers } from "next/headers";
 * const shop = createLocalClient(Shop, httpHandler(server), { headers });
 * ```
 * @throws TypeError or RangeError for an invalid argument
 */
export function createLocalClient<S extends Service, A extends unknown[] = []>(
  contract: S,
  handler: Pick<HttpHandler<A>, "fetch">,
  options: LocalClientOptions = {},
  ...args: NoInfer<A>
): FetchClient<S> {
  if (typeof handler?.fetch !== "function") {
    throw new TypeError(`createLocalClient: expected what httpHandler() returned, got ${describeValue(handler)}`);
  }
  checkOptions("createLocalClient", options, optionNames);
  enableContext();
  const basePath = (handler as { readonly [basePathKey]?: string })[basePathKey] ?? "";
  return createFetchClient(contract, {
    ...options,
    url: `http://localhost${basePath}`,
    headers: () => pageHeaders(options.headers),
    fetch(url, init) {
      const headers = new Headers(init.headers);
      for (const name of browserOnly) headers.delete(name);
      return handler.fetch(new Request(url, { ...init, headers }), ...args);
    },
  });
}

async function pageHeaders(option: LocalClientOptions["headers"]): Promise<Record<string, string | undefined>> {
  const values = (typeof option === "function" ? await option() : option) ?? {};
  const entries = Symbol.iterator in values ? [...values] : Object.entries(values);
  return Object.fromEntries(entries.filter(([name]) => !pageOnly.test(name)));
}
