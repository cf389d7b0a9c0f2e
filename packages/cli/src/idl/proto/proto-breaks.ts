/** What breaks the clients of an older version of a `.proto`. The rules are close to `WIRE_JSON` of buf. */
import { nameKey } from "@pipit/idl/internal";
import type {
  Proto,
  ProtoEnum,
  ProtoField,
  ProtoMessage,
  ProtoMethod,
  ProtoReserved,
  ProtoScalar,
} from "@pipit/protobuf";

/** What of `now` the clients of `old` cannot use. */
export function protoBreaks(old: Proto, now: Proto): readonly string[] {
  const found: string[] = [];
  for (const service of old.services.values()) {
    const next = now.services.get(service.name);
    if (next === undefined) found.push(`${service.name} is gone: its calls fail with unimplemented`);
    else found.push(...service.methods.flatMap((method) => methodBreaks(service.name, method, next.methods)));
  }
  for (const type of old.types.values()) {
    if (type.name.startsWith("google.protobuf.")) continue;
    const next = now.types.get(type.name);
    if (next?.kind === "message" && type.kind === "message") found.push(...messageBreaks(type, next));
    else if (next?.kind === "enum" && type.kind === "enum") found.push(...enumBreaks(type, next));
  }
  return found;
}

function methodBreaks(service: string, method: ProtoMethod, methods: readonly ProtoMethod[]): string[] {
  const path = `${service}/${method.name}`;
  const next = methods.find(({ name }) => name === method.name);
  if (next === undefined) return [`${path} is gone: its calls fail with unimplemented`];
  const changed = (what: string, was: boolean, is: boolean) =>
    was === is ? [] : [`${path}: its ${what} ${is ? "are now a stream" : "are a stream no more"}`];
  const retyped = (what: string, was: ProtoMessage, is: ProtoMessage) =>
    was.name === is.name || was.fields.length === 0 ? [] : [`${path}: its ${what} was ${was.name}, now ${is.name}`];
  return [
    ...changed("requests", method.requestStream, next.requestStream),
    ...changed("replies", method.responseStream, next.responseStream),
    ...retyped("request", method.request, next.request),
    ...retyped("reply", method.response, next.response),
  ];
}

function messageBreaks(old: ProtoMessage, now: ProtoMessage): string[] {
  const isNew = ({ number }: ProtoField): boolean => !old.fields.some((field) => field.number === number);
  const added = now.fields.filter((field) => field.presence === "required" && isNew(field));
  return [
    ...fieldBreaks(old, now),
    ...added.map(
      ({ name, number }) => `${old.name}.${name} = ${number}: is new and required, and old clients do not send it`,
    ),
  ];
}

function fieldBreaks(old: ProtoMessage, now: ProtoMessage): string[] {
  return old.fields.flatMap((field) => {
    const path = `${old.name}.${field.name} = ${field.number}`;
    const next = now.fields.find(({ number }) => number === field.number);
    const moved = now.fields.find((one) => nameKey(one.name) === nameKey(field.name));
    if (moved !== undefined && moved.number !== field.number) return [movedText(path, field.number, moved.number)];
    if (next === undefined) return isReserved(now.reserved, field.number) ? [] : [goneText(path, field.number)];
    const [was, is] = [describeField(field), describeField(next)];
    if (was !== is && !haveSameBytes(field, next)) return [`${path}: was ${was}, now ${is}`];
    return [
      ...(next.jsonName === field.jsonName ? [] : [renamedText(path, next.name)]),
      ...(next.presence === "required" && field.presence !== "required"
        ? [`${path}: is now required, and old clients may not send it`]
        : []),
      ...(field.oneof === undefined && sharesOneof(next, old, now)
        ? [`${path}: is now in the oneof ${next.oneof}, so it is lost when another of its fields is sent`]
        : []),
    ];
  });
}

/** Whether old clients know another field of the oneof, and may send both. */
function sharesOneof({ oneof, number }: ProtoField, old: ProtoMessage, now: ProtoMessage): boolean {
  const others = now.fields.filter((one) => one.oneof !== undefined && one.oneof === oneof && one.number !== number);
  return others.some((other) => old.fields.some((one) => one.number === other.number));
}

function enumBreaks(old: ProtoEnum, now: ProtoEnum): string[] {
  return old.values.flatMap(({ name, number }) => {
    const path = `${old.name}.${name} = ${number}`;
    const next = now.values.find((one) => one.number === number);
    const moved = now.values.find((one) => one.name === name);
    if (moved !== undefined && moved.number !== number) return [movedText(path, number, moved.number)];
    if (next === undefined) return isReserved(now.reserved, number) ? [] : [goneText(path, number)];
    return moved === undefined ? [renamedText(path, next.name)] : [];
  });
}

function movedText(path: string, was: number, is: number): string {
  return `${path}: its number is now ${is}. Old clients read and write ${was}`;
}

function renamedText(path: string, name: string): string {
  return `${path}: is now called ${name}, which breaks clients that are generated again, and JSON`;
}

function goneText(path: string, number: number): string {
  return `${path} is gone, and its number can be taken again. Add: reserved ${number};`;
}

function isReserved({ numbers }: ProtoReserved, number: number): boolean {
  return numbers.some(({ first, last }) => first <= number && number <= last);
}

/** Types that read each other's bytes and JSON, as long as the values fit. */
const sameBytes: readonly (readonly ProtoScalar[])[] = [
  ["int32", "uint32"],
  ["int64", "uint64"],
  ["fixed32", "sfixed32"],
  ["fixed64", "sfixed64"],
];

function haveSameBytes(old: ProtoField, now: ProtoField): boolean {
  if (old.cardinality !== now.cardinality || old.mapKey !== now.mapKey) return false;
  return sameBytes.some((types) => [old.type, now.type].every((type) => types.includes(type as ProtoScalar)));
}

function describeField({ cardinality, mapKey, type }: ProtoField): string {
  const name = typeof type === "string" ? type : type.name;
  if (cardinality === "map") return `map<${mapKey}, ${name}>`;
  return cardinality === "repeated" ? `repeated ${name}` : name;
}
