import type { ThriftFile } from "./model.ts";

/** The package of a file's contracts: its `*` namespace, or else its `js` namespace, or "". */
export function packageOfFile({ namespaces }: ThriftFile): string {
  const [found] = ["*", "js"].flatMap((language) => namespaces.filter((entry) => entry.language === language));
  return found?.name ?? "";
}

/** The name of the contract for a service of the file: `shop.v1.Orders`. */
export function contractName(file: ThriftFile, service: string): string {
  const prefix = packageOfFile(file);
  return prefix === "" ? service : `${prefix}.${service}`;
}
