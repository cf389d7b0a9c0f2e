/** Calls the admin service of a server. */
import type { Credentials } from "@pipit/client";
import { isRpcError, type Client } from "@pipit/core";
import { Admin } from "@pipit/server/admin";
import type { CommandOptions } from "../shell/command-line.ts";
import { isHiddenByHttp } from "../shell/hints.ts";
import { type Remote, withClient } from "./remote.ts";
import { readSecret } from "../shell/secrets.ts";
import type { Terminal } from "../shell/terminal.ts";

/** Returns the credentials of an operator, if `PIPIT_ADMIN_TOKEN` is set. @throws UsageError if its file cannot be read */
export function operatorCredentials(
  options: CommandOptions,
  environment: Terminal["environment"],
): Credentials | undefined {
  const token = readSecret("PIPIT_ADMIN_TOKEN", environment);
  if (token === undefined) return undefined;
  return { metadata: () => ({ authorization: `Bearer ${token}` }), allowPlaintext: options.allowPlaintext };
}

/** Runs `use` with the admin service of one server. */
export function withAdmin<T>(
  remote: Remote,
  credentials: Credentials | undefined,
  use: (admin: Client<typeof Admin>) => Promise<T>,
): Promise<T> {
  const { metadata, timeoutMs } = remote.options;
  const defaults = { metadata, timeoutMs };
  return withClient(remote, undefined, (client) => use(client.service(Admin)), { credentials, defaults });
}

/** Why a call of the admin service failed, in a few words; undefined if only the error's own text can tell. */
export function describeRefusal(error: unknown): string | undefined {
  if (!isRpcError(error)) return undefined;
  if (isHiddenByHttp(error)) return "no admin service; over HTTP, it also needs http({ services: [Admin, …] })";
  if (error.code === "unimplemented") return "no admin service";
  if (error.code === "unauthenticated" && error.attempt === 0) return "the token needs --tls or --allow-plaintext";
  if (error.code === "unauthenticated" || error.code === "permission_denied")
    return "access denied; check PIPIT_ADMIN_TOKEN";
  return undefined;
}
