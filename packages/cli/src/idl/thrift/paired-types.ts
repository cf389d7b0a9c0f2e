/** Pairs each declared type of an old `.thrift` with the types that take its place in a new one. */
import type { Thrift, ThriftField, ThriftType } from "@pipit/thrift";
import { functionsOf } from "@pipit/thrift/internal";
import { type DeclaredType, declaredIn } from "./thrift-model.ts";

type Pair = readonly [old: DeclaredType, now: DeclaredType];

/**
 * A type's successor has the same name. It is in the same file, or else a field or function uses it in the old type's
 * place, as after a move. So a namesake in another file is not mistaken for it.
 */
export function pairedTypes(old: Thrift, now: Thrift): Pair[] {
  const pairs = new Map<string, Pair>();
  const add = (type: DeclaredType, next: DeclaredType | undefined): void => {
    if (next?.name === type.name) pairs.set(JSON.stringify([type.name, type.file, next.file]), [type, next]);
  };
  const addUses = (before: ThriftType | "void", after: ThriftType | "void" = "void"): void =>
    declaredIn(before).forEach((type, i) => add(type, declaredIn(after)[i]));
  const addFields = (before: readonly ThriftField[], after: readonly ThriftField[]): void =>
    before.forEach(({ id, type }) => addUses(type, after.find((field) => field.id === id)?.type));

  const types = now.files.flatMap((file) => file.types);
  for (const type of old.files.flatMap((file) => file.types))
    add(
      type,
      types.find(({ name, file }) => name === type.name && file === type.file),
    );
  const services = now.files.flatMap((file) => file.services);
  for (const service of old.files.flatMap((file) => file.services)) {
    const namesakes = services.filter(({ name }) => name === service.name);
    const successor = namesakes.find(({ file }) => file === service.file) ?? namesakes[0];
    for (const next of successor === undefined ? [] : functionsOf(successor)) {
      const before = functionsOf(service).find(({ name }) => name === next.name);
      if (before === undefined) continue;
      addUses(before.returns, next.returns);
      addFields(before.arguments, next.arguments);
      addFields(before.throws, next.throws);
    }
  }
  // Iterating a Map also visits the entries that are added during the loop.
  for (const [type, next] of pairs.values())
    if (type.kind !== "enum" && next.kind !== "enum") addFields(type.fields, next.fields);
  return [...pairs.values()];
}
