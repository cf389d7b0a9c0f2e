/** Compares two modules that `pipit generate` wrote for Java interfaces. */

/**
 * Returns a warning if a method name now means another overload. Names depend on the other overloads, so this happens
 * when Java adds, removes or reorders one. Undefined for any other change, and for modules of other IDLs.
 */
export function movedNamesWarning(oldModule: string, newModule: string): string | undefined {
  const services = signaturesIn(newModule);
  const lines = [...signaturesIn(oldModule)].flatMap(([service, before]) => {
    const after = services.get(service) ?? new Map<string, string>();
    return [...before].flatMap(([name, was]) => {
      const is = after.get(name);
      if (is === undefined || is === was) return [];
      const [newName] = [...after].find(([, signature]) => signature === was) ?? [];
      // Otherwise Java has changed the parameters of this very method.
      if (newName === undefined && ![...before.values()].includes(is)) return [];
      return `  ${service}.${name} now calls ${is}. ${was} ${newName === undefined ? "is gone" : `is now ${newName}`}`;
    });
  });
  const text =
    "These names now mean other overloads. Update their callers, and the contracts that use this module's idl:";
  return lines.length === 0 ? undefined : [text, ...lines].join("\n");
}

/** Reads the result of `embeddedFiles` from a module's text: each interface's signatures, by their names in the contract. */
function signaturesIn(module: string): Map<string, Map<string, string>> {
  const files = module.includes('\n  format: "java",') ? module.matchAll(/^ {4}"?([^\s"]+)"?: `\{([^`]*)`,$/gm) : [];
  const entries = (json: string): [string, string][] =>
    Array.from(json.matchAll(/"(.+)": "(.+)"/g), ([, name = "", signature = ""]) => [name, signature]);
  return new Map(Array.from(files, ([, service = "", json = ""]) => [service, new Map(entries(json))]));
}
