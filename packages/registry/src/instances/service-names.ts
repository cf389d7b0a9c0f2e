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
  const name =
    typeof names === "function"
      ? syncResult("Option names", names(service))
      : Object.hasOwn(names, service)
        ? names[service]
        : "";
  if (typeof name === "string" && name !== "") return name;
  throw new TypeError(`Cannot look up service "${service}": option names has no entry for it`);
}
