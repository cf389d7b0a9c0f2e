import type { ThriftFunction, ThriftService } from "./model.ts";

/** All functions of a service, with the inherited ones first. */
export function functionsOf(service: ThriftService): readonly ThriftFunction[] {
  const all: ThriftFunction[][] = [];
  for (let one: ThriftService | undefined = service; one !== undefined; one = one.extends) all.push([...one.functions]);
  return all.reverse().flat();
}
