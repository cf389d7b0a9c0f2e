import { syncResult } from "@pipit/core/internal";

/** The names under which services are looked up elsewhere, as an object or a function. */
export type ServiceNames = Readonly<Record<string, string>> | ((service: string) => string);

/**
 * The name for a service: the service's own if there are no `names`. Inherited keys such as `constructor` do not count.
 *
 * @throws TypeError if `names` does not have the service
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
  throw new TypeError(`Cannot look up service "${service}": the option names has no name for it`);
}
