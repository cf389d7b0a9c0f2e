import type { ProtoFile } from "@pipit/protobuf";
import type { Service } from "@pipit/core";

/**
 * The contracts that belong into a file, which has one package. A module may also have contracts of other packages.
 *
 * @param file undefined for a new one, which gets the package of the contracts
 * @throws Error if none belongs into it, a new file would need several packages, or a name is none in Protobuf
 */
export function contractsIn(
  file: ProtoFile | undefined,
  contracts: readonly Service[],
): { readonly packageName: string; readonly contracts: readonly Service[] } {
  const packages = [...new Set(contracts.map(packageOf))];
  const names = packages.map((name) => `"${name}"`).join(" and ");
  const packageName = file?.package ?? packages[0] ?? "";
  if (file === undefined && packages.length > 1) {
    throw new Error(`A .proto has one package, and the contracts have ${names}: write each into a file of its own`);
  }
  const own = contracts.filter((contract) => packageOf(contract) === packageName);
  if (own.length === 0)
    throw new Error(`${file?.path} has the package "${packageName}", and the contracts have ${names}`);
  const odd = own.find(({ name }) => !/^(?:[A-Za-z_]\w*\.)*[A-Za-z_]\w*$/.test(name));
  if (odd !== undefined)
    throw new Error(
      `The service "${odd.name}" can have no .proto: names there have only letters from A to Z, digits and _`,
    );
  return { packageName, contracts: own };
}

/** `shop.v1` of `shop.v1.Orders`; empty for a service without a package. */
function packageOf({ name }: Service): string {
  return name.slice(0, Math.max(0, name.lastIndexOf(".")));
}
