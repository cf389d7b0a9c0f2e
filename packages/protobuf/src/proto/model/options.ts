import type { ProtoOption } from "./proto.ts";

/** The value of an option. If it is set several times, the last value wins. */
export function optionOf(options: readonly ProtoOption[], name: string): ProtoOption["value"] | undefined {
  return options.findLast((option) => option.name === name)?.value;
}

/** The value of an option if it is an identifier, such as `true` or `SPEED`. */
export function identifierOf(options: readonly ProtoOption[], name: string): string | undefined {
  return asIdentifier(optionOf(options, name));
}

export function asIdentifier(value: ProtoOption["value"] | undefined): string | undefined {
  return typeof value === "object" && "identifier" in value ? value.identifier : undefined;
}

/** Whether an option is edition 2026's `(pb.enumvalue.json)`. Pipit knows it without the file that defines it. */
export function isEnumJsonOption({ name }: ProtoOption): boolean {
  return /^\((?:\.?pb\.)?enumvalue\.json\)/.test(name);
}
