import type { Service } from "@pipit/core";
import { lastPart } from "@pipit/idl/internal";
import type { ThriftFile } from "@pipit/thrift";

/** What stands before the names of a file's services in contracts: its namespace for all languages, or else for JavaScript. */
export function packageOfFile({ namespaces }: ThriftFile): string {
  const [found] = ["*", "js"].flatMap((language) => namespaces.filter((one) => one.language === language));
  return found?.name ?? "";
}

/**
 * The contracts that belong into a file: those of its namespace, and those whose service it has. A module may also have others.
 *
 * @param file undefined for a new one, which gets the package of the contracts as its namespace
 * @throws Error if none belongs into it, or a new file would need several namespaces
 */
export function contractsIn(
  file: ThriftFile | undefined,
  contracts: readonly Service[],
): { readonly packageName: string; readonly contracts: readonly Service[] } {
  const packages = [...new Set(contracts.map(packageOf))];
  const names = packages.map((name) => `"${name}"`).join(" and ");
  if (file === undefined) {
    if (packages.length > 1) {
      throw new Error(
        `A .thrift has one namespace, and the contracts have ${names}: write each into a file of its own`,
      );
    }
    return { packageName: packages[0] ?? "", contracts };
  }
  const packageName = packageOfFile(file);
  const own = contracts.filter((contract) => {
    const hasService = file.services.some(({ name }) => name === lastPart(contract.name));
    return hasService || packageOf(contract) === packageName;
  });
  if (own.length > 0) return { packageName, contracts: own };
  throw new Error(`${file.path} has the namespace "${packageName}", and the contracts have ${names}`);
}

/** `shop.v1` of `shop.v1.Orders`; empty for a service without a package. */
function packageOf({ name }: Service): string {
  return name.slice(0, Math.max(0, name.lastIndexOf(".")));
}
