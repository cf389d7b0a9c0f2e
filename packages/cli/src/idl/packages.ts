import type { Service } from "@pipit/core";

/** The contracts that belong in one IDL file, and the file's package (in Thrift, its namespace). */
export interface ContractPackage {
  readonly packageName: string;
  readonly contracts: readonly Service[];
  /** A line for each contract that does not belong in the file. */
  readonly skipped: readonly string[];
}

/**
 * Selects the contracts that belong in an IDL file. A module may also export contracts of other packages.
 *
 * @param file undefined for a new file, which takes the package of the contracts
 * @param term the IDL's word for a package, for error messages
 * @param isDeclared selects a contract regardless of its package
 * @throws Error if no contract belongs in the file, or a new file would need several packages
 */
export function selectContracts(
  all: readonly Service[],
  file: { readonly path: string; readonly package: string } | undefined,
  term: "package" | "namespace",
  isDeclared: (contract: Service) => boolean = () => false,
): ContractPackage {
  const packages = [...new Set(all.map(packageOf))];
  const names = packages.map((name) => `"${name}"`).join(" and ");
  if (file === undefined && packages.length > 1) {
    throw new Error(`A file can have only one ${term}, but the contracts use ${names}. Export each to its own file`);
  }
  const packageName = file?.package ?? packages[0] ?? "";
  const contracts = all.filter((contract) => isDeclared(contract) || packageOf(contract) === packageName);
  const skipped = all
    .filter((contract) => !contracts.includes(contract))
    .map(({ name }) => `${name}: was skipped, because the file's ${term} is "${packageName}"`);
  if (contracts.length > 0) return { packageName, contracts, skipped };
  throw new Error(
    `${file?.path} declares ${term} "${packageName}", but the contracts use ${names}. Export them to another file, or change its ${term}`,
  );
}

/** Returns `shop.v1` for `shop.v1.Orders`, and "" for a service without a package. */
function packageOf({ name }: Service): string {
  return name.slice(0, Math.max(0, name.lastIndexOf(".")));
}
