/** Draws the values of a type, and finds what a call has changed in them. This oracle knows only the model. */
import { isDeepStrictEqual } from "node:util";
import type { Draws } from "./draws.ts";
import {
  type Case,
  defaultOf,
  fallbackOf,
  type Field,
  type Member,
  type Struct,
  type Type,
  type Union,
  valuesOf,
} from "./model.ts";

type Fields = Readonly<Record<string, unknown>>;

/** The case from which each value of a union was drawn. A value without a tag does not show it. */
const drawnCases = new WeakMap<object, Case>();

export function drawValue(type: Type, draws: Draws): unknown {
  if (type.kind === "leaf" || type.kind === "enum") return draws.pick(valuesOf(type));
  if (type.kind === "struct") return drawFields(type, draws);
  if (type.kind === "union") {
    const member = draws.pick(type.members);
    const [tag, fields] = [{ type: member.name }, drawFields(member.of, draws)];
    const value = { nested: { ...tag, value: fields }, tagged: { ...tag, ...fields }, untagged: fields }[type.form];
    drawnCases.set(value, member);
    return value;
  }
  const { form, of, others, lengths = [0, 1, 1] } = type;
  const inner = (): unknown => (others && draws.chance(30) ? draws.pick(others) : drawValue(of, draws));
  if (form === "either") return inner();
  const items = Array.from({ length: draws.pick(lengths) }, inner);
  if (form === "record") return Object.fromEntries(items.map((item) => [draws.pick(["id", "key"]), item]));
  return form === "map" ? new Map(items.entries()) : items;
}

function drawFields({ members }: Struct, draws: Draws): Fields {
  const present = members.filter(({ presence }) => /required|nullable/.test(presence) || draws.chance(70));
  return Object.fromEntries(
    present.map(({ name, presence, of }) => [
      name,
      presence.startsWith("null") && draws.chance(30) ? null : drawValue(of, draws),
    ]),
  );
}

/** One part of a message on its way from its writer to its reader. */
export interface Transfer {
  /** The writer's field names, and the keys of collections in brackets, such as `.lines[0].sku`. */
  readonly path: string;
  readonly isRequest: boolean;
  readonly sent: unknown;
  readonly got: unknown;
  readonly written: Type;
  readonly read: Type;
  /** Set for a field that the writer's version lacks. In a request, `sent` is then the reader's default. */
  readonly isUnwritten?: boolean;
  /** The presence of the reader's field. */
  readonly presence?: Field["presence"];
}

/** Lists the innermost parts that did not arrive as they were meant. A field that the reader lacks may be dropped. */
export function changesIn(transfer: Transfer): Transfer[] {
  const { sent, got, written, read } = transfer;
  if (written.kind === "wrapper" && written.form === "either") return changesIn({ ...transfer, written: written.of });
  if (read.kind === "wrapper" && read.form === "either") return changesIn({ ...transfer, read: read.of });
  if (!hasParts(sent) || !hasParts(got) || written.kind === "leaf" || read.kind === "leaf")
    return isSameValue(transfer) || isFallbackForNewValue(transfer) ? [] : [transfer];
  if (written.kind === "union" || read.kind === "union") return changedCase(transfer, sent, got);
  if (written.kind === "struct" && read.kind === "struct")
    return read.members.flatMap((field) => changedField(transfer, counterpart(field, written.members), field));
  const [before, after] = [entriesOf(sent), entriesOf(got)];
  if (written.kind === read.kind && Object.keys(before).length !== Object.keys(after).length) return [transfer];
  return Object.keys({ ...before, ...after }).flatMap((key) => {
    const [from, to, path] = [childOf(written, key), childOf(read, key), `${transfer.path}[${key}]`];
    if (from === undefined || to === undefined || (read.kind === "struct" && !(key in before))) return [];
    return changesIn({ ...transfer, path, sent: before[key], got: after[key], written: from, read: to });
  });
}

function changedField(parent: Transfer, source: Field | undefined, field: Field): Transfer[] {
  const origin = source ?? field;
  const given = source && (parent.sent as Fields)[source.name];
  const transfer: Transfer = {
    path: `${parent.path}.${origin.name}`,
    isRequest: parent.isRequest,
    sent: given === undefined ? defaultOf(origin) : given,
    got: (parent.got as Fields)[field.name],
    written: origin.of,
    read: field.of,
    presence: field.presence,
    isUnwritten: source === undefined,
  };
  const changes = changesIn(transfer);
  if (changes.length > 0 || parent.isRequest || given !== undefined) return changes;
  if (source !== undefined && (field.presence === "required" || field.presence === "nullable")) return [];
  // An old client must get no value for a removed field, and the same as before for one that its server could omit.
  return changesIn({ ...transfer, sent: source && defaultOf(field), written: field.of });
}

function changedCase(transfer: Transfer, sent: Fields, got: Fields): Transfer[] {
  const { read, isRequest, path } = transfer;
  const drawn = drawnCases.get(sent);
  const written = drawn?.of ?? transfer.written;
  if (read.kind !== "union") return changesIn({ ...transfer, written });
  const match = drawn && counterpart(drawn, read.members);
  if (read.form === "untagged" && (match === undefined || match.id !== drawn?.id)) return lostFields(transfer, read);
  // Old clients do not declare a reply's new case, so their fallback is right.
  if (match === undefined) return !isRequest && got["type"] === "other" ? [] : [transfer];
  if (read.form !== "untagged" && sent["type"] !== got["type"]) return [transfer];
  const content = read.form === "nested" ? { path: `${path}.value`, sent: sent["value"], got: got["value"] } : {};
  return changesIn({ ...transfer, ...content, written, read: match.of });
}

/** If a union without tags has no counterpart for a value, the value must arrive intact as one of its other cases. */
function lostFields(transfer: Transfer, { members }: Union): Transfer[] {
  const written = drawnCases.get(transfer.sent as object)?.of ?? transfer.written;
  return members.some(({ of }) => changesIn({ ...transfer, written, read: of }).length === 0) ? [] : [transfer];
}

/** Old clients do not declare a reply's new enum value, so their fallback is right. A renamed value is not new. */
function isFallbackForNewValue({ sent, got, written, read, isRequest }: Transfer): boolean {
  if (isRequest || written.kind !== "enum" || read.kind !== "enum" || got === undefined) return false;
  const member = written.members.find(({ name }) => name === sent);
  return member !== undefined && counterpart(member, read.members) === undefined && got === fallbackOf(read);
}

/** Finds the other version of a member: the one with its identity, or else a new one that has taken its name. */
function counterpart<T extends Member>(member: Member, others: readonly T[]): T | undefined {
  return others.find(({ id }) => id === member.id) ?? others.find(({ name }) => name === member.name);
}

function isSameValue({ sent, got, written, read }: Transfer): boolean {
  const name = written.kind === "leaf" && typeof sent === "number" ? written.names?.[sent] : undefined;
  if (name !== undefined && read.kind === "leaf" && read.names?.includes(name)) return got === read.names.indexOf(name);
  if (typeof sent === "number" && read.kind === "leaf" && read.numbers?.[String(got)] === sent) return true;
  return isDeepStrictEqual(comparable(sent), comparable(got));
}

/** A wider integer type may give a bigint for a number, and bytes may arrive in a `Buffer`. */
export function comparable(value: unknown): unknown {
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  return Number.isInteger(value) ? BigInt(value as number) : value;
}

function hasParts(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}

/** The items of a list, a record or a map. */
export function entriesOf(collection: object): Fields {
  return collection instanceof Map ? Object.fromEntries(collection) : { ...collection };
}

function childOf(type: Type, key: string): Type | undefined {
  if (type.kind === "wrapper") return type.of;
  return type.kind === "struct" ? type.members.find(({ name }) => name === key)?.of : undefined;
}
