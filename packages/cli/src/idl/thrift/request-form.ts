/*
 * A function with one struct argument can stand for two contracts: the request is that struct, or it lists the arguments.
 * The file does not record which. A request lists the arguments if it has a field with the argument's name, so an edit
 * of the request can switch the form, and move the values of old clients to other fields.
 */
import type { FieldSchema } from "@pipit/codec";
import { fieldsOf, findByName } from "@pipit/formats/internal";
import type { ThriftField } from "@pipit/thrift";
import { nonNull } from "../type-collector.ts";

/** Explains how a request's `fields` would switch the form of a function with these arguments. Undefined if they do not. */
export function changedRequestForm(fields: readonly FieldSchema[], args: readonly ThriftField[]): string | undefined {
  const [argument] = args;
  if (args.length !== 1 || typeof argument?.type !== "object" || argument.type.kind !== "struct") return undefined;
  const { name, fields: members } = argument.type;
  const membersIn = (candidates: readonly FieldSchema[]): ThriftField[] =>
    members.filter((member) => candidates.some((field) => isNamed(field, member)));
  const membersInside = ({ of }: FieldSchema): ThriftField[] => membersIn(fieldsOf(nonNull(of))?.fields ?? []);
  const namesake = fields.find((field) => isNamed(field, argument));
  const direct = membersIn(fields.filter((field) => field !== namesake));

  if (namesake === undefined) {
    const holder = fields.find((field) => membersInside(field).length === members.length);
    if (members.length === 0 || direct.length > 0 || holder === undefined) return undefined;
    return (
      `without a field ${argument.name}, the request would be ${name} itself, so what old clients send would not reach ` +
      `${holder.name}. Keep the name ${argument.name}, or an alias for it`
    );
  }
  const nested = membersInside(namesake);
  const moved = direct.length === members.length ? direct : direct.filter((member) => !nested.includes(member));
  if (moved.length === 0) return undefined;
  return (
    `the field ${namesake.name} has the name of the argument, so the request would no longer be ${name} itself, and ` +
    `the ${moved.map((member) => member.name).join(", ")} of old clients would move into ${namesake.name}. Rename the ` +
    "argument in the file. If the request does list the arguments, add the new argument to the file yourself"
  );
}

function isNamed({ name, aliases }: FieldSchema, declaration: ThriftField): boolean {
  return findByName([declaration], name, aliases).length > 0;
}
