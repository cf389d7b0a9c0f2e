import { RpcError } from "@pipit/core";
import { type VersionAndGroup, wildcard } from "./provider-target.ts";

/**
 * Checks the version and group of a `dubbo://` call. As in Java, a server without one serves only calls without one.
 *
 * @throws RpcError `unimplemented` if the server's differ
 */
export function assertExactVersionAndGroup(served: VersionAndGroup, service: string, asked: VersionAndGroup): void {
  assertSame("version", service, named(served.version), named(asked.version));
  assertSame("group", service, named(served.group), named(asked.group));
}

/**
 * Checks the version and group of a Triple call, where both sides name one. Java falls back to any provider of the
 * interface, and its consumers omit the version `1.0.0`.
 *
 * @throws RpcError `unimplemented` if the server's differ
 */
export function assertNamedVersionAndGroup(served: VersionAndGroup, service: string, asked: VersionAndGroup): void {
  assertSame("version", service, named(served.version) ?? wildcard, named(asked.version) ?? wildcard);
  assertSame("group", service, named(served.group) ?? wildcard, named(asked.group) ?? wildcard);
}

/** Returns undefined for the values by which Dubbo says that there is no version or group. */
function named(value: string | undefined): string | undefined {
  return value === "" || value === "0.0.0" ? undefined : value;
}

function assertSame(option: string, service: string, served: string | undefined, asked: string | undefined): void {
  if (asked === served || served === wildcard || asked === wildcard) return;
  const describe = (value: string | undefined): string =>
    value === undefined ? `no ${option}` : `${option} ${value.slice(0, 100)}`;
  const problem = `This server has ${describe(served)} of ${service}, and the call asks for ${describe(asked)}`;
  throw new RpcError("unimplemented", `${problem}. See dubbo({ ${option} })`, { handled: "no" });
}
