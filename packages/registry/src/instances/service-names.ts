import { syncResult } from "@pipit/core/internal";

/** Maps service names to external names, as an object or a function. */
export type ServiceNames = Readonly<Record<string, string>> | ((service: string) => string);

/**
 * Maps a service to its external name, by default the service name. Ignores inherited keys such as `constructor`.
 *
 * @throws TypeError if `names` has no entry for the service
 */
export function nameIn(names: ServiceNames | undefined, service: string): string {
  if (names === undefined) return service;
  let name: unknown;
  if (typeof names === "function") name = syncResult("Option names", names(service));
  else if (Object.hasOwn(names, service)) name = names[service];
  if (typeof name === "string" && name !== "") return name;
  throw new TypeError(`Cannot look up service "${service}": option names has no entry for it`);
}
