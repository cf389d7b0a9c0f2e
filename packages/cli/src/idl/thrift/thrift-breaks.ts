/** What breaks the clients of an older version of a `.thrift`. */
import { nameKey } from "@pipit/idl/internal";
import type { Thrift, ThriftEnum, ThriftField, ThriftFunction, ThriftType } from "@pipit/thrift";
import { describeType, functionsOf } from "@pipit/thrift/internal";

/** What of `now` the clients of `old` cannot use. */
export function thriftBreaks(old: Thrift, now: Thrift): readonly string[] {
  const found: string[] = [];
  const isOnly = (one: { readonly file: string }) => one.file === old.files[0]?.path;
  for (const service of old.files.flatMap((file) => file.services)) {
    const next = now.files.flatMap((file) => file.services).find(({ name }) => name === service.name);
    const functions = next && functionsOf(next);
    if (functions !== undefined) {
      found.push(...service.functions.flatMap((one) => functionBreaks(service.name, one, functions)));
    } else if (isOnly(service)) found.push(`${service.name} is gone: its calls fail`);
  }
  const types = now.files.flatMap((file) => file.types);
  for (const type of old.files.flatMap((file) => file.types)) {
    const next = types.find(({ name, file }) => name === type.name && file === type.file);
    if (next?.kind === "enum" && type.kind === "enum") found.push(...enumBreaks(type, next));
    else if (next !== undefined && next.kind !== "enum" && type.kind !== "enum") {
      found.push(...fieldBreaks(type.name, type.fields, next.fields, next.removedNumbers));
    }
  }
  return found;
}

function functionBreaks(service: string, old: ThriftFunction, functions: readonly ThriftFunction[]): string[] {
  const path = `${service}.${old.name}`;
  // The name is on the wire as it stands.
  const next = functions.find(({ name }) => name === old.name);
  if (next === undefined) return [`${path} is gone: its calls fail`];
  const found: string[] = [];
  if (old.oneway !== next.oneway) {
    found.push(
      next.oneway
        ? `${path} is now oneway: old clients wait for a reply`
        : `${path} is no more oneway: old clients do not read the reply`,
    );
  }
  const [was, is] = [old, next].map(({ returns }) => (returns === "void" ? returns : describeType(returns)));
  if (was !== is && !(old.returns !== "void" && next.returns !== "void" && haveSameBytes(old.returns, next.returns))) {
    found.push(`${path}: its reply was ${was}, now ${is}`);
  }
  found.push(...fieldBreaks(path, old.arguments, next.arguments, []));
  if (next.returns !== "void" || next.oneway) return found;
  const thrown = next.throws.filter(({ id }) => !old.throws.some((one) => one.id === id));
  // An empty result means success.
  return [
    ...found,
    ...thrown.map(({ id, name }) => `${path} now throws ${name} = ${id}, which old clients take for success`),
  ];
}

function fieldBreaks(
  owner: string,
  old: readonly ThriftField[],
  now: readonly ThriftField[],
  removed: readonly number[],
): string[] {
  const byId = new Map(now.map((field) => [field.id, field]));
  const byName = new Map(now.map((field) => [nameKey(field.name), field]));
  const found = old.flatMap((field): string[] => {
    const path = `${owner}.${field.name} = ${field.id}`;
    const next = byId.get(field.id);
    const moved = byName.get(nameKey(field.name));
    if (moved !== undefined && moved.id !== field.id) {
      return [`${path}: its number is now ${moved.id}. Old clients read and write ${field.id}`];
    }
    const isRequired = field.requiredness === "required";
    if (next === undefined) {
      if (isRequired) return [`${path} is gone, and old clients refuse what comes without it`];
      const member = `${field.id}: ${describeType(field.type)} ${field.name}`;
      return removed.includes(field.id)
        ? []
        : [`${path} is gone, and its number can be taken again. Leave it in a comment: // ${member}`];
    }
    const [was, is] = [describeType(field.type), describeType(next.type)];
    if (was !== is && !haveSameBytes(field.type, next.type)) return [`${path}: was ${was}, now ${is}`];
    return [
      ...(moved === undefined
        ? [`${path}: is now called ${next.name}, which breaks clients that are generated again`]
        : []),
      ...(isRequired && next.requiredness !== "required"
        ? [`${path}: is no more required, and old clients refuse what comes without it`]
        : []),
      ...(!isRequired && next.requiredness === "required"
        ? [`${path}: is now required, and old clients may not send it`]
        : []),
    ];
  });
  const ids = new Set(old.map(({ id }) => id));
  const added = now.filter(({ id, requiredness }) => requiredness === "required" && !ids.has(id));
  const moved = new Set(old.map(({ name }) => nameKey(name)));
  return [
    ...found,
    ...added
      .filter(({ name }) => !moved.has(nameKey(name)))
      .map(({ id, name }) => `${owner}.${name} = ${id}: is new and required, and old clients do not send it`),
  ];
}

function enumBreaks(old: ThriftEnum, now: ThriftEnum): string[] {
  return old.values.flatMap(({ name, number }) => {
    const path = `${old.name}.${name} = ${number}`;
    const next = now.values.find((one) => one.number === number);
    const moved = now.values.find((one) => one.name === name);
    if (moved !== undefined && moved.number !== number) {
      return [`${path}: its number is now ${moved.number}. Old clients read and write ${number}`];
    }
    if (next === undefined) {
      if (now.removedNumbers.includes(number)) return [];
      return [`${path} is gone, and its number can be taken again. Leave it in a comment: // ${name} = ${number}`];
    }
    return moved === undefined
      ? [`${path}: is now called ${next.name}, which breaks clients that are generated again`]
      : [];
  });
}

/** Whether two types read each other's bytes. */
function haveSameBytes(old: ThriftType, now: ThriftType): boolean {
  const kinds = [old, now].map((type) => {
    if (typeof type === "object") return type.kind === "enum" ? "i32" : "";
    return type === "binary" ? "string" : type;
  });
  return kinds[0] === kinds[1] && kinds[0] !== "";
}
