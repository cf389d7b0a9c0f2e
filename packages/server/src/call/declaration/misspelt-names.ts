/** Reports names that are spelt as in a `.proto` file or a database, where the contract has another spelling. */
import { type MisspeltField, spellingKey } from "../../validation/misspelt-fields.ts";
import type { Method, Service } from "@pipit/core";
import { emitWarning, methodPath } from "@pipit/core/internal";

/** Warns if a method has no handler, but the class has a function with another spelling of its name. */
export function warnOfMisspeltHandlers(contract: Service, implementation: object): void {
  const unhandled = Object.keys(contract.methods).filter((name) => !(name in implementation));
  const bySpelling = new Map(unhandled.map((name) => [spellingKey(name), name]));
  const renames = new Set<string>();
  for (let owner = implementation; owner !== null; owner = Object.getPrototypeOf(owner)) {
    for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      // A leading underscore marks a private helper.
      if (key.startsWith("_") || key in contract.methods || key in Object.prototype) continue;
      const name = bySpelling.get(spellingKey(key));
      if (name !== undefined && typeof value === "function") renames.add(`"${key}" to "${name}"`);
    }
  }
  if (renames.size === 0) return;
  emitWarning(
    `Handlers of service "${contract.name}" are not spelt as in the contract, so their calls fail with ` +
      `"unimplemented". Rename ${[...renames].join(", ")}`,
  );
}

/** Fails a reply from which `ignoreExtraFields` would drop declared data. Names the keys, but never their values. */
export function refuseMisspeltFields(method: Method, found: readonly MisspeltField[]): never {
  const fixes = found.map(({ key, field, tag }) =>
    tag === undefined ? `"${key}" as "${field}"` : `"${key}" as ${field}: { type: "${tag}", value }`,
  );
  throw new TypeError(
    `ignoreExtraFields would drop data that ${methodPath(method)} declares under another name. ` +
      `Return ${[...new Set(fixes)].join(", ")}`,
  );
}
