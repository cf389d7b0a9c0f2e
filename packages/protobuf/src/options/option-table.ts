import { Writer } from "@pipit/codec";
import { methodNames, readableChoices, readableNames } from "@pipit/formats/internal";
import { Input } from "../codec/wire/input.ts";
import { Output } from "../codec/wire/output.ts";
import { type JsonMessage, JsonTypes } from "../json/json-types.ts";
import { WireToJson } from "../json/wire-to-json.ts";
import { inferredMembers } from "../match/inferred-schema.ts";
import { isEnumJsonOption } from "../proto/model/options.ts";
import type { Proto, ProtoFile, ProtoMessage, ProtoOption } from "../proto/model/proto.ts";
import { writeOption } from "./text-format.ts";

/** The name of the option that holds a descriptor's encoded custom options, in hexadecimal, in `.proto` text. */
export const encodedOptions = "(pipit.encoded)";

/** The custom options of a file. */
export interface OptionTable {
  /** The entries for the `options` of an `EmbeddedIdl`. */
  readonly entries: readonly (readonly [key: string, options: Readonly<Record<string, unknown>>])[];
  /** The entries for its `droppedOptions`: the options whose definitions are missing, or whose values are invalid. */
  readonly unreadable: readonly (readonly [key: string, names: readonly string[]])[];
}

/** A declaration. `kind` is the start of the name of its options message, such as `Field`. */
type Declared = readonly [kind: string, key: string, declaration: { readonly options: readonly ProtoOption[] }];

/** Returns a function that converts the custom options of a file of `proto` to ProtoJSON. */
export function optionReader(proto: Proto): (file: ProtoFile, fileName: string) => OptionTable {
  const types = new JsonTypes([proto], undefined);
  return (file, fileName) => {
    const read = ([kind, key, { options }]: Declared, unreadable: Set<string>): OptionTable["entries"] => {
      const custom = options.filter((option) => option.name.startsWith("(") && !isEnumJsonOption(option));
      if (custom.length === 0) return [];
      const type = proto.types.get(`google.protobuf.${kind}Options`) as ProtoMessage | undefined;
      const message = type && types.of(type);
      const scope = kind === "File" ? file.package : key.replace(/\/.*/, "");
      const out = new Output(new Writer());
      const failed = custom.filter((option) => {
        const start = out.writer.pos;
        try {
          if (option.name === encodedOptions) out.bytes(checkedBytes(option, message, unreadable));
          else if (message === undefined) return true;
          else writeOption(out, option, message, types, scope);
          return false;
        } catch {
          out.writer.pos = start;
          return true;
        }
      });
      for (const { name } of failed) unreadable.add(name.replace(/\).*/, ")"));
      const bytes = out.writer.take();
      try {
        const json = message ? new WireToJson(bytes, types).message(message, [0, bytes.length]) : "{}";
        const values = Object.entries(JSON.parse(json) as object).map(([name, value]) => [name.slice(1, -1), value]);
        return values.length === 0 ? [] : [[key, Object.fromEntries(values)]];
      } catch {
        unreadable.add(`those of ${key}`);
        return [];
      }
    };
    const unreadable: [key: string, names: string[]][] = [];
    const entries = [["File", fileName, file] as const, ...declarationsOf(file)].flatMap((declared) => {
      const names = new Set<string>();
      const found = read(declared, names);
      if (names.size > 0) unreadable.push([declared[1], [...names]]);
      return found;
    });
    return { entries, unreadable };
  };
}

/** Returns the bytes of a descriptor's options, and adds the numbers of unknown extensions to `unreadable`. */
function checkedBytes({ value }: ProtoOption, message: JsonMessage | undefined, unreadable: Set<string>): Uint8Array {
  const bytes = Uint8Array.fromHex(value as string);
  for (const from = new Input(bytes, 0, bytes.length, true); from.pos < from.end;) {
    const tag = from.tag();
    if (!message?.lookup.has(tag >>> 3)) unreadable.add(`extension ${tag >>> 3}`);
    from.skip(tag);
  }
  return bytes;
}

/** The declarations of a file or message. Members have the names that contracts use, after a slash. */
function* declarationsOf(scope: ProtoFile | ProtoMessage): Iterable<Declared> {
  for (const service of "services" in scope ? scope.services : []) {
    const names = methodNames(service.methods, readableNames);
    yield ["Service", service.name, service];
    yield* service.methods.map((method, i): Declared => ["Method", `${service.name}/${names[i]}`, method]);
  }
  for (const type of scope.types) {
    if (type.kind === "enum") {
      const names = readableChoices(type);
      yield ["Enum", type.name, type];
      yield* type.values.map((value, i): Declared => ["EnumValue", `${type.name}/${names[i]}`, value]);
      continue;
    }
    yield ["Message", type.name, type];
    for (const { name, field, cases = [] } of inferredMembers(type, readableNames)) {
      const oneof = type.oneofs.find((one) => one.name === field.oneof);
      const tags = readableNames(cases);
      yield [oneof ? "Oneof" : "Field", `${type.name}/${name}`, oneof ?? field];
      yield* cases.map((one, i): Declared => ["Field", `${type.name}/${name}.${tags[i]}`, one]);
    }
    yield* declarationsOf(type);
  }
}
