/** Compares what validators accept with the values that a server or client infers from the `.proto` for them. */
import type { Schema } from "@pipit/codec";
import type { Service } from "@pipit/core";
import { findByName, isKind } from "@pipit/idl/internal";
import { matchService, type Proto, type ProtoMessage } from "@pipit/protobuf";
import { inferredSchema } from "@pipit/protobuf/internal";
import type { SchemaOf } from "../type-collector.ts";
import { type Comparison, messagesWithoutCodec } from "../without-codec.ts";
import { hasDerivedMark } from "./derived-mark.ts";
import { deriveType } from "./derived-type.ts";

/** Compares the messages of a contract that have no codec. `matchService` reports those that the file lacks. */
export function compareValidators(contract: Service, proto: Proto): readonly Comparison[] {
  const { plan } = matchService(contract, proto);
  return messagesWithoutCodec(contract).flatMap(({ method, role, source, path }) => {
    const rpc = plan?.methods.get(method);
    const message = typeof role === "string" ? rpc?.method[role] : rpc?.errors.get(role.error)?.message;
    return message === undefined ? [] : [compareValidator(source, message, path, role === "request")];
  });
}

/** Compares one validator with a message. `root` names the message: `shop.Shop/find request`. */
function compareValidator(source: unknown, message: ProtoMessage, root: string, isRequest: boolean): Comparison {
  const { schema, strict, omissible, unsupported } = deriveType(source, root, { isExact: true });
  const contradictions: string[] = [];
  const unverified = [...unsupported];
  // A service may work with a hand-written message that fits only large ids, or that Pipit only encodes.
  const isHandWritten = !hasDerivedMark(message);
  const mayBeOnlyEncoded = isHandWritten && !isRequest;
  const compared = new Map<Schema, Set<Schema>>();

  function compare(own: Schema, inFile: Schema, path: string): void {
    if (own === "any") return;
    if (inFile === "any" || isKind(inFile, "union")) {
      unverified.push(`${path}: the .proto has a ${inFile === "any" ? "google.protobuf.Value" : "oneof"}`);
    } else if (isHandWritten && valueKind(own) === "bigint" && (inFile === "int" || inFile === "uint")) {
      unverified.push(
        `${path}: values below 2^53 arrive as numbers, which the contract rejects. Use z.coerce.bigint()`,
      );
    } else if (mayBeOnlyEncoded && valueKind(own) === "number" && isKind(inFile, "enumeration")) {
      unverified.push(`${path}: Pipit's clients get the name of the enum value, which the contract rejects`);
    } else if (valueKind(own) !== valueKind(inFile)) {
      const hint = valueKind(own) === "bigint" ? "Only sfixed64 and fixed64 always give a bigint" : retypeHint;
      contradictions.push(
        `${path}: the contract has ${valueKind(own)}, the .proto gives ${valueKind(inFile)}. ${hint}`,
      );
    } else if (isKind(own, "struct") && isKind(inFile, "struct")) compareFields(own, inFile, path);
    else if (isKind(own, "array") && isKind(inFile, "array")) compare(own.of, inFile.of, `${path}[]`);
    else if (isKind(own, "record") && isKind(inFile, "record")) compare(own.of, inFile.of, `${path}[]`);
    else if (valueKind(own) === "object") unverified.push(`${path}: only one side declares the keys`);
    else if (isKind(own, "enumeration") && isKind(inFile, "enumeration")) {
      for (const value of own.of.filter((one) => !inFile.of.includes(one))) {
        contradictions.push(`${path}: the enum of the .proto never gives "${value}". Use ${inFile.of.join(", ")}`);
      }
    } else if (isKind(inFile, "enumeration")) unverified.push(`${path}: the .proto takes only the values of its enum`);
    else if (own === "f64" && inFile !== "f64") {
      unverified.push(`${path}: the .proto ${inFile === "f32" ? "rounds to a float" : "takes only integers"}`);
    }
  }

  function compareFields(own: SchemaOf<"struct">, inFile: SchemaOf<"struct">, path: string): void {
    if (compared.get(own)?.has(inFile)) return;
    compared.set(own, (compared.get(own) ?? new Set<Schema>()).add(inFile));
    for (const ownField of own.fields) {
      const { name, of, optional } = ownField;
      const where = `${path}.${name}`;
      const [field] = findByName(inFile.fields, name);
      if (field === undefined) {
        // Calls work without a field that the validator does not require.
        const findings = isHandWritten && omissible.has(ownField) ? unverified : contradictions;
        findings.push(`${where}: ${inFile.name} has no field of this name`);
      } else if (field.name !== name)
        contradictions.push(`${where}: the field arrives as ${field.name}. Rename the key`);
      else {
        compare(of, field.of, where);
        if (optional && !field.optional) unverified.push(`${where}: an absent value arrives as zero or empty`);
      }
    }
    for (const { name, optional } of strict.has(own) ? inFile.fields : []) {
      if (optional || own.fields.some((field) => field.name === name)) continue;
      const findings = mayBeOnlyEncoded ? unverified : contradictions;
      findings.push(`${path}.${name}: the .proto always gives this key, which the strict object rejects`);
    }
  }

  compare(schema, inferredSchema(message), root);
  return { isHandWritten, contradictions, unverified };
}

const retypeHint = "To change a field's type, rename the field";

/** The kind of JavaScript value that a type has. */
function valueKind(schema: Schema): string {
  const type = typeof schema === "string" ? schema : schema.type;
  if (type === "struct" || type === "record") return "object";
  if (type === "enumeration") return "string";
  if (type === "i64" || type === "u64") return "bigint";
  return ["f32", "f64", "i32", "u32", "int", "uint"].includes(type) ? "number" : type;
}
