import { systemRandom } from "@pipit/core";
import { describeValue, formatAddress, type OptionNames } from "@pipit/core/internal";
import { parseEndpoint } from "../remote/http-client.ts";
import type { RemoteRegistryOptions } from "../remote/options.ts";
import { assertProtected } from "../remote/plaintext.ts";
import { inRandomOrder } from "../remote/random-order.ts";
import { credentialsOf, type Renewable } from "../remote/secrets.ts";
import { type RegistryTlsOptions, tlsSettings } from "../remote/tls.ts";
import { parseAddress, systemClock } from "@pipit/registry/internal";
import type { Clock } from "@pipit/registry";
import { NacosClient } from "./client.ts";
import { heartbeatMs } from "./connection.ts";
import { NacosLogin } from "./login.ts";
import { NacosNaming } from "./naming.ts";

/** Connection and authentication options for Nacos. */
export interface NacosServerOptions {
  /**
   * The cluster's servers with their HTTP ports, such as `nacos-1:8848`. Default `127.0.0.1:8848`.
   *
   * @remarks The registry moves to the next server if one fails.
   */
  readonly servers?: readonly string[] | undefined;
  /** The distance from a server's HTTP port to its gRPC port. Default 1,000. */
  readonly grpcPortOffset?: number | undefined;
  /** The id of the namespace. Default `public`. */
  readonly namespace?: string | undefined;
  /** The Nacos group of all services, which is unrelated to a Dubbo service's group. Default `DEFAULT_GROUP`. */
  readonly nacosGroup?: string | undefined;
  /** User name for the login. The access token is renewed before it expires, and when Nacos rejects it. */
  readonly user?: string | undefined;
  /** Password of `user`: a string, or a function that is called for each login. */
  readonly password?: Renewable<string> | undefined;
  /**
   * Where to log in, such as `["https://nacos.example.com"]`, since Nacos's own TLS covers only the gRPC port.
   * Default: `servers`, over HTTPS if `tls` is set.
   */
  readonly loginUrls?: readonly string[] | undefined;
  /** TLS settings for the gRPC port and an HTTPS login. `{}` trusts Node's bundled CAs. Default: no TLS. */
  readonly tls?: RegistryTlsOptions | undefined;
  /** Sends `password`, and the access token, to other machines without TLS. Default false. */
  readonly allowPlaintext?: boolean | undefined;
}

/** The names of {@link NacosServerOptions}. */
export const nacosServerOptionNames: OptionNames<NacosServerOptions> = {
  servers: 1,
  grpcPortOffset: 1,
  namespace: 1,
  nacosGroup: 1,
  user: 1,
  password: 1,
  loginUrls: 1,
  tls: "object",
  allowPlaintext: "boolean",
};

/** A Nacos client with the settings that a driver needs. */
export interface OpenedNacos {
  readonly client: NacosClient;
  readonly naming: NacosNaming;
  readonly namespace: string;
  /** Describes the servers in error messages. */
  readonly server: string;
  readonly ttlMs: number;
  readonly clock: Clock;
}

/**
 * Validates the user's options, and creates a client.
 * @throws TypeError or RangeError that names the invalid option
 */
export function openNacos(options: NacosServerOptions & Pick<RemoteRegistryOptions, "clock" | "random">): OpenedNacos {
  const { servers = ["127.0.0.1:8848"], grpcPortOffset = 1_000, tls, clock = systemClock } = options;
  const { namespace = "public", nacosGroup = "DEFAULT_GROUP" } = options;
  if (!Array.isArray(servers) || servers.length === 0) {
    throw new TypeError('Option servers: expected a list of addresses, such as ["nacos-1:8848"]');
  }
  for (const [name, value] of Object.entries({ namespace, nacosGroup })) {
    if (typeof value === "string" && /^[\w.:-]+$/.test(value)) continue;
    throw new TypeError(`Option ${name}: expected letters, digits and _.:-, got ${describeValue(value)}`);
  }
  const addresses = inRandomOrder(servers.map(parseAddress), options.random ?? systemRandom);
  const grpcAddresses = addresses.map(({ host, port }) => ({ host, port: port + grpcPortOffset }));
  if (!grpcAddresses.every(({ port }) => Number.isInteger(port) && port > 0 && port < 65_536)) {
    throw new RangeError(`Option grpcPortOffset is ${describeValue(grpcPortOffset)}, which gives no valid port`);
  }
  const scheme = tls === undefined ? "http" : "https";
  const endpoints =
    parseLoginUrls(options.loginUrls) ??
    addresses.map(({ host, port }) => new URL(`${scheme}://${formatAddress(host, port)}`));
  const credentials = credentialsOf(options, clock);
  if (credentials !== undefined) {
    assertProtected("password", endpoints, options.allowPlaintext);
    // Each request on the gRPC port has the access token.
    const recipients = grpcAddresses.map(({ host }) => ({ host, hasTls: tls !== undefined }));
    assertProtected("password's access token", recipients, options.allowPlaintext);
  }
  const client = new NacosClient({
    servers: grpcAddresses,
    tls: tls && tlsSettings(tls, clock),
    login: credentials && new NacosLogin({ endpoints, tls, clock }, credentials),
    clock,
  });
  const naming = new NacosNaming(client, { namespace, groupName: nacosGroup });
  return { client, naming, namespace, server: `Nacos at ${servers.join(", ")}`, ttlMs: heartbeatMs, clock };
}

function parseLoginUrls(urls: readonly string[] | undefined): URL[] | undefined {
  if (urls === undefined) return undefined;
  if (!Array.isArray(urls) || urls.length === 0) {
    throw new TypeError('Option loginUrls: expected a list of URLs, such as ["https://nacos.example.com"]');
  }
  // The login adds its path, which a URL that was copied from the console or a manual already begins.
  return urls.map((text) => {
    const url = parseEndpoint("loginUrls", text);
    url.pathname = url.pathname.replace(/\/nacos(?:\/v1\/auth(?:\/users)?\/login)?\/?$/, "");
    return url;
  });
}
