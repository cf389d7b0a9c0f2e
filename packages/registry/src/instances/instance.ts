import type { Instance, InstanceState, InstanceUpdate, InstanceView, Registration } from "@pipit/core";
import { checkedTag } from "@pipit/core/internal";

/** Maximum length of an instance id or host, in UTF-16 units. Enough for a host name and a UUID. */
const maxIdChars = 255;
/** Maximum length of a service name, in UTF-16 units. */
const maxServiceChars = 255;
const maxPort = 65_535;
/** Maximum number of protocols per instance; far above any real use. */
const maxProtocols = 32;

const noMetadata: Readonly<Record<string, string>> = Object.freeze({});

/**
 * Checks a registration and fills in its defaults.
 *
 * @param generation used if the registration has none. Default 0.
 * @throws TypeError or RangeError that names the field, its value and what was expected.
 */
export function createInstance(registration: Registration, generation: number = 0): Instance {
  assertName("id", registration.id, maxIdChars);
  assertName("service", registration.service, maxServiceChars);
  assertName("host", registration.host, maxIdChars);
  const { port } = registration;
  if (!Number.isInteger(port) || port < 0 || port > maxPort) {
    throw new RangeError(`Cannot register "${registration.id}": port is ${show(port)}, expected 0 to ${maxPort}`);
  }
  const given = registration.generation ?? generation;
  if (!Number.isSafeInteger(given) || given < 0) {
    throw new RangeError(`Cannot register "${registration.id}": generation is ${show(given)}, expected an integer ≥ 0`);
  }
  return updateInstance(
    {
      id: registration.id,
      generation: given,
      service: registration.service,
      host: registration.host,
      port,
      weight: 1,
      zone: "",
      version: "",
      metadata: noMetadata,
      tag: checkedTag(`Cannot register "${registration.id}" with this tag`, registration.tag),
      ...(registration.protocols !== undefined && {
        protocols: copyProtocols(registration.id, registration.protocols),
      }),
    },
    registration,
  );
}

/**
 * Rejects a wildcard address, which every client would resolve to its own machine.
 * @throws TypeError
 */
export function assertReachable({ id, service, host }: Instance): void {
  if (host !== "0.0.0.0" && host !== "::") return;
  throw new TypeError(
    `Cannot register "${id}" for "${service}" at ${host}: pass a reachable address as \`advertise\` to listen`,
  );
}

/**
 * A frozen copy of the instance with the changes.
 *
 * @throws TypeError or RangeError that names the field, its value and what was expected.
 */
export function updateInstance(instance: Instance, change: InstanceUpdate): Instance {
  const { weight = instance.weight, zone = instance.zone, version = instance.version } = change;
  if (typeof weight !== "number" || !Number.isFinite(weight) || weight < 0) {
    throw new RangeError(`Cannot register "${instance.id}": weight is ${show(weight)}, expected a number ≥ 0`);
  }
  assertString(instance.id, "zone", zone);
  assertString(instance.id, "version", version);
  const metadata = change.metadata === undefined ? instance.metadata : copyMetadata(instance.id, change.metadata);
  return Object.freeze({
    id: instance.id,
    generation: instance.generation,
    service: instance.service,
    host: instance.host,
    port: instance.port,
    weight,
    zone,
    version,
    metadata,
    ...(instance.protocols !== undefined && { protocols: instance.protocols }),
    ...(instance.tag !== undefined && { tag: instance.tag }),
  });
}

/** @throws TypeError or RangeError if `service` cannot be a service name. */
export function assertService(service: string): void {
  assertName("service", service, maxServiceChars);
}

function copyProtocols(id: string, given: readonly string[]): readonly string[] {
  if (!Array.isArray(given) || given.length > maxProtocols) {
    throw new TypeError(
      `Cannot register "${id}": protocols is ${show(given)}, expected at most ${maxProtocols} strings`,
    );
  }
  for (const [index, protocol] of given.entries()) assertString(id, `protocols[${index}]`, protocol);
  return Object.freeze([...given]);
}

function copyMetadata(id: string, given: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  if (typeof given !== "object" || given === null) {
    throw new TypeError(`Cannot register "${id}": metadata is ${show(given)}, expected an object of strings`);
  }
  const entries = Object.entries(given);
  for (const [key, value] of entries) assertString(id, `metadata[${JSON.stringify(key)}]`, value);
  // fromEntries defines own properties, so a key such as __proto__ is safe.
  return Object.freeze(Object.fromEntries(entries));
}

function assertName(field: string, value: unknown, maxChars: number): void {
  if (typeof value !== "string" || value === "") {
    throw new TypeError(`Cannot use ${show(value)} as an instance's ${field}: expected a non-empty string`);
  }
  if (value.length > maxChars) {
    throw new RangeError(`Cannot use an instance's ${field} of ${value.length} characters: the limit is ${maxChars}`);
  }
}

function assertString(id: string, field: string, value: unknown): void {
  if (typeof value !== "string") {
    throw new TypeError(`Cannot register "${id}": ${field} is ${show(value)}, expected a string`);
  }
}

function show(value: unknown): string {
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

/** Returns an instance as snapshots list it. */
export function withState(instance: Instance, state: InstanceState): InstanceView {
  // With a spread, V8 would give each view its own hidden class, and every read would miss its cache.
  return Object.freeze(Object.assign({}, instance, { state }));
}
