import {
  array,
  bool,
  enumeration,
  f64,
  int,
  nullable,
  optional,
  record,
  type Service,
  service,
  string,
  struct,
  unary,
} from "pipit";
import type { AnyCodec } from "pipit/codec";
import { z } from "zod";
import { choices, fallback, type Field, type Scenario, type Type } from "./model.ts";

/** The message that travels in the other direction than the drawn one. */
export const ack = { ok: true } as const;

/** The service `t.Api`, whose method `run` has the scenario's fields in its request or reply. */
export function contractOf({ library, part, fields }: Scenario): Service {
  const message = (library === "zod" ? validatorOf : codecOf)({ kind: "object", fields }) as AnyCodec;
  const Ack = struct({ ok: bool });
  return service("t.Api", { run: part === "request" ? unary(message, Ack) : unary(Ack, message) });
}

function codecOf(type: Type): AnyCodec {
  switch (type.kind) {
    case "enum":
      return type.hasFallback === true ? enumeration([...choices, fallback], { fallback }) : enumeration(choices);
    case "list":
      return array(codecOf(type.of));
    case "record":
      return record(codecOf(type.of));
    case "object":
      return struct(Object.fromEntries(type.fields.map((field) => [field.name, codecOfField(field)])));
    default:
      return { bool, int, float: f64, string }[type.kind];
  }
}

function codecOfField(field: Field): unknown {
  const codec = codecOf(field.type);
  switch (field.presence) {
    case "required":
      return codec;
    case "optional":
      return optional(codec);
    case "nullable":
      return nullable(codec);
    case "nullish":
      return optional(nullable(codec));
    case "default":
      return optional(codec, { default: field.default });
  }
}

function validatorOf(type: Type): z.ZodType {
  switch (type.kind) {
    case "enum":
      return z.enum(choices);
    case "list":
      return z.array(validatorOf(type.of));
    case "record":
      return z.record(z.string(), validatorOf(type.of));
    case "object":
      return z.object(Object.fromEntries(type.fields.map((field) => [field.name, validatorOfField(field)])));
    default:
      return { bool: z.boolean, int: z.int, float: z.number, string: z.string }[type.kind]();
  }
}

function validatorOfField({ type, presence, default: preset }: Field): z.ZodType {
  const validator = validatorOf(type);
  if (presence === "required") return validator;
  return presence === "default" ? validator.default(preset) : validator[presence]();
}
