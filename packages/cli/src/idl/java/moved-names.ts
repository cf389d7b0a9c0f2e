/** Compares two modules that `pipit generate` wrote for Java interfaces. */

/** The Java signatures of an interface's methods, by their names in the contract. */
type Signatures = ReadonlyMap<string, string>;

/** An entry of `embeddedFiles` in a module. A formatter may change the quotes and spaces, but not the template literal. */
const embeddedFile = /^[ \t]*["']?([^\s"']+)["']?:\s*`(\{[^`]*)`/gm;

/**
 * Describes each method name that would mean another overload. Names depend on the other overloads, so this happens
 * when Java adds, removes or reorders one. Empty for any other change, and for modules of other IDLs.
 */
export function movedNames(oldModule: string, newModule: string): readonly string[] {
  const services = servicesIn(newModule);
  return [...servicesIn(oldModule)].flatMap(([service, before]) =>
    describeMoves(before, services.get(service) ?? new Map()).map((move) => `${service}.${move}`),
  );
}

function describeMoves(before: Signatures, after: Signatures): string[] {
  return [...before].flatMap(([name, oldSignature]) => {
    const newSignature = after.get(name);
    if (newSignature === undefined || newSignature === oldSignature) return [];
    const newName = nameOf(oldSignature, after);
    if (newName !== undefined) return `${name} now calls ${newSignature}. ${oldSignature} is now ${newName}`;
    // If neither signature is in both modules, Java has only changed this method's parameters.
    if (nameOf(newSignature, before) === undefined) return [];
    return `${name} now calls ${newSignature}. ${oldSignature} is gone`;
  });
}

function nameOf(signature: string, signatures: Signatures): string | undefined {
  return [...signatures.keys()].find((name) => signatures.get(name) === signature);
}

function servicesIn(module: string): Map<string, Signatures> {
  const files = /\bformat: ["']java["']/.test(module) ? module.matchAll(embeddedFile) : [];
  return new Map(Array.from(files, ([, service = "", json = ""]) => [service, signaturesIn(json)]));
}

/** Reads line by line, because a module with a merge conflict has no valid JSON, and is repaired by generating it again. */
function signaturesIn(json: string): Signatures {
  return new Map(Array.from(json.matchAll(/"(.+)": "(.+)"/g), ([, name = "", signature = ""]) => [name, signature]));
}
