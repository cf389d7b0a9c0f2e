// oxlint-disable no-restricted-imports -- the CLI exports only its command, whose start would take most of the search's time
import { protoFormat } from "../../../packages/cli/src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../../packages/cli/src/idl/thrift/thrift-format.ts";
import { contractOf } from "./contracts.ts";
import { handwrittenProto, handwrittenThrift } from "./handwritten.ts";
import { type Field, isExported, type Scenario, type Type } from "./model.ts";

/** The text of the scenario's `.proto` or `.thrift`, or `undefined` if its first export is refused. */
export function fileOf(scenario: Scenario): string | undefined {
  if (!isExported(scenario)) return (scenario.protocol === "thrift" ? handwrittenThrift : handwrittenProto)(scenario);
  const first = exported({ ...scenario, fields: earlierFields(scenario.fields) });
  if (first === undefined) return undefined;
  if (scenario.file === "exported without comments") return first.replaceAll(/\/\/.*/g, "");
  // A refused export leaves the stale file in place.
  return scenario.file === "exported again" ? (exported(scenario, first) ?? first) : first;
}

function exported(scenario: Scenario, old?: string): string | undefined {
  const format = scenario.protocol === "thrift" ? thriftFormat : protoFormat;
  const read = (): Uint8Array | undefined => (old === undefined ? undefined : Buffer.from(old));
  const { text, problems } = format.exportFile({ contracts: [contractOf(scenario)], names: new Map() }, "api", read);
  return problems.length === 0 ? text : undefined;
}

function earlierFields(fields: readonly Field[]): Field[] {
  return fields.flatMap((field) => {
    const { earlier = field.presence } = field;
    if (earlier === "missing") return [];
    const presence = earlier === "default" && field.presence !== "default" ? "optional" : earlier;
    return [{ ...field, presence, type: earlierType(field.type) }];
  });
}

function earlierType(type: Type): Type {
  if ("of" in type) return { ...type, of: earlierType(type.of) };
  return type.kind === "object" ? { ...type, fields: earlierFields(type.fields) } : type;
}
