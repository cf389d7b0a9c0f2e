import type { RandomChoices } from "../fuzz/support/random-choices.ts";
import { choices, fallback, type Field, type Type } from "./model.ts";

/** The values of each scalar, starting with its zero. */
const scalars = {
  bool: [false, true],
  int: [0, 7, -1, 2 ** 40],
  float: [0, 0.1, 2],
  string: ["", "text"],
} as const;

/** Draws a message whose fields may be absent, `null`, zero or their default, even where the contract forbids it. */
export function drawValue(random: RandomChoices, fields: readonly Field[]): object {
  const entries = fields.flatMap(({ name, type, presence, default: preset }) => {
    const mayBeAbsent = presence !== "required" && presence !== "nullable";
    if (random.chance(mayBeAbsent ? 0.3 : 0.08)) return random.chance(0.2) ? [[name, undefined]] : [];
    if (random.chance(presence.startsWith("null") ? 0.35 : 0.06)) return [[name, null]];
    if (presence === "default" && random.chance(0.2)) return [[name, preset]];
    return [[name, drawContent(random, type, drawValue)]];
  });
  return Object.fromEntries(entries);
}

/** Draws a value as a decoder could return it, with all its fields. */
export function drawValidValue(random: RandomChoices, type: Type): unknown {
  return drawContent(random, type, (_, fields) =>
    Object.fromEntries(fields.map((field) => [field.name, drawValidValue(random, field.type)])),
  );
}

function drawContent(random: RandomChoices, type: Type, drawObject: typeof drawValue): unknown {
  switch (type.kind) {
    case "enum":
      return random.of(type.hasFallback === true ? [...choices, fallback] : choices);
    case "list":
      return Array.from({ length: random.below(3) }, () => drawContent(random, type.of, drawObject));
    case "record":
      return random.chance(0.5) ? {} : { [random.of(["", "key"])]: drawContent(random, type.of, drawObject) };
    case "object":
      return drawObject(random, type.fields);
    default:
      return random.chance(0.4) ? scalars[type.kind][0] : random.of<unknown>(scalars[type.kind]);
  }
}
