import { isDeepStrictEqual } from "node:util";
import type { Outcome } from "./deployment.ts";
import type { Field, Scenario, Type } from "./model.ts";

/** A part of a message that arrived otherwise than over the native protocol. */
export interface Difference {
  readonly path: string;
  /** The innermost field that contains the part. */
  readonly field: Field;
  readonly sent: unknown;
  /** What the native protocol delivers, or {@link refused}. */
  readonly expected: unknown;
  readonly got: unknown;
}

/** Stands for a part because of which the native protocol refuses the message. */
export const refused: unique symbol = Symbol("refused");

type Properties = Readonly<Record<string, unknown>> | undefined;

/** Compares the message `got` with the outcome of sending the same value over the native protocol. */
export function differencesOf({ fields }: Scenario, sent: object, native: Outcome, got: unknown): Difference[] {
  const type: Type = { kind: "object", fields };
  const field: Field = { name: "", type, presence: "required" };
  const whole = { path: "$", field, sent, expected: "got" in native ? native.got : refused, got };
  const parts = compare(type, whole);
  return parts.length === 0 && whole.expected === refused ? [whole] : parts;
}

function compare(type: Type, part: Difference): Difference[] {
  const { path, field, sent, expected, got } = part;
  if (expected === refused && (sent === undefined || sent === null)) return isAllowed(field, sent) ? [] : [part];
  const isComposite = "of" in type || "fields" in type;
  if (!isComposite || !isObject(got) || (expected !== refused && !isObject(expected)))
    return expected === refused || isDeepStrictEqual(got, expected) ? [] : [part];

  const keys = new Set([expected === refused ? sent : expected, got].flatMap((value) => Object.keys(value ?? {})));
  if ("fields" in type) for (const { name } of type.fields) keys.add(name);
  return [...keys].flatMap((key) => {
    const at = (value: unknown): unknown => (value === refused ? refused : (value as Properties)?.[key]);
    const child = { path: `${path}.${key}`, field, sent: at(sent), expected: at(expected), got: at(got) };
    if ("of" in type) return compare(type.of, child);
    const member = type.fields.find(({ name }) => name === key);
    return member === undefined ? [child] : compare(member.type, { ...child, field: member });
  });
}

function isAllowed({ presence }: Field, value: null | undefined): boolean {
  return (
    presence === "nullish" || (value === null ? presence === "nullable" : ["optional", "default"].includes(presence))
  );
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
