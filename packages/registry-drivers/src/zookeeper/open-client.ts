import { systemRandom } from "@pipit/core";
import type { OptionNames } from "@pipit/core/internal";
import { parseAddress, systemClock } from "@pipit/registry/internal";
import type { RemoteRegistryOptions } from "../remote/options.ts";
import { assertProtected } from "../remote/plaintext.ts";
import { inRandomOrder } from "../remote/random-order.ts";
import { checkSecret, credentialsOf, type Renewable } from "../remote/secrets.ts";
import { type RegistryTlsOptions, tlsSettings } from "../remote/tls.ts";
import { ZooKeeperClient } from "./client.ts";
import { DigestAuth } from "./digest-auth.ts";

/** Connection and authentication options for ZooKeeper. */
export interface ZooKeeperServerOptions {
  /** The ensemble's servers, such as `zk-1:2181`. Default `127.0.0.1:2181`. */
  readonly servers?: readonly string[] | undefined;
  /** User name for `digest` authentication. Only this user can then read and write the entries. */
  readonly user?: string | undefined;
  /** Password of `user`: a string, or a function that is polled. A new result is added to the user's ACLs. */
  readonly password?: Renewable<string> | undefined;
  /**
   * Earlier passwords of `user`, to rotate the password by a deployment. If set, the ACLs of the user's persistent znodes
   * are changed to allow exactly `password` and these. `[]` revokes all earlier passwords.
   */
  readonly previousPasswords?: readonly string[] | undefined;
  /** TLS settings for the servers' secure ports. `{}` trusts Node's bundled CAs. Default: no TLS. */
  readonly tls?: RegistryTlsOptions | undefined;
  /** Sends `password` to other machines without TLS. Default false. */
  readonly allowPlaintext?: boolean | undefined;
  /** Session timeout: how long a crashed process's instances stay, in ms. Servers may clamp it. Default 10,000. */
  readonly ttlMs?: number | undefined;
}

/** The names of {@link ZooKeeperServerOptions}. */
export const zooKeeperServerOptionNames: OptionNames<ZooKeeperServerOptions> = {
  servers: 1,
  user: 1,
  password: 1,
  previousPasswords: 1,
  tls: "object | null | false",
  allowPlaintext: "boolean",
  ttlMs: 1,
};

/** A ZooKeeper client with the settings that a driver needs. */
export interface OpenedZooKeeper {
  readonly client: ZooKeeperClient;
  /** Describes the servers in error messages. */
  readonly server: string;
  readonly serverCount: number;
  readonly ttlMs: number;
}

/**
 * Validates the user's options and the root path, and creates a client.
 *
 * @param otherRoot a second tree that the driver writes to
 * @throws TypeError or RangeError that names the invalid option
 */
export function openZooKeeper(
  options: ZooKeeperServerOptions & Pick<RemoteRegistryOptions, "clock" | "random">,
  root: string,
  otherRoot: string = root,
): OpenedZooKeeper {
  const { servers = ["127.0.0.1:2181"], tls, ttlMs = 10_000 } = options;
  const clock = options.clock ?? systemClock;
  if (!(ttlMs >= 1_000)) throw new RangeError(`Option ttlMs is ${ttlMs}, expected at least 1000`);
  if (!Array.isArray(servers) || servers.length === 0) {
    throw new TypeError(
      `Option servers: expected a list of addresses, such as ["zk-1:2181"], got ${JSON.stringify(servers)}`,
    );
  }
  if (!/^(\/[^/\s]+)+$/.test(root))
    throw new TypeError(`Option root is ${JSON.stringify(root)}, expected a path such as "/pipit"`);
  const credentials = credentialsOf(options, clock);
  if (
    options.previousPasswords !== undefined &&
    (credentials === undefined || !Array.isArray(options.previousPasswords))
  ) {
    throw new TypeError("Option previousPasswords: expected a list of strings, together with user and password");
  }
  const previousPasswords = options.previousPasswords?.map(checkSecret("previousPasswords"));
  const addresses = servers.map(parseAddress);
  const recipients = addresses.map(({ host }) => ({ host, hasTls: Boolean(tls) }));
  if (credentials !== undefined) assertProtected("password", recipients, options.allowPlaintext);
  const roots = [...new Set([root, otherRoot])];
  const client = new ZooKeeperClient({
    servers: inRandomOrder(addresses, options.random ?? systemRandom),
    tls: tls && tlsSettings(tls, clock),
    auth: credentials && new DigestAuth({ ...credentials, previousPasswords, roots, clock }),
    sessionTimeoutMs: ttlMs,
    clock,
  });
  return { client, server: `ZooKeeper at ${servers.join(", ")}`, serverCount: servers.length, ttlMs };
}
