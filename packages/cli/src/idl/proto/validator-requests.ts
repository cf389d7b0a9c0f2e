/** Judges what the validators of requests get from the clients of an old `.proto`. A plan knows only the file's fields. */
import type { Method, Service } from "@pipit/core";
import type { Proto, ProtoField } from "@pipit/protobuf";
import { isNullable, matchService } from "@pipit/protobuf/internal";
import { findings, pathOf } from "../breaks.ts";
import { reachable } from "../reachable.ts";
import { messagesWithoutCodec } from "../without-codec.ts";
import { compareValidator, type FieldPair } from "./compare-validators.ts";
import { hasDerivedMark } from "./derived-mark.ts";
import { type DeclaredType, typesUsedBy } from "./proto-model.ts";
import { defaultsToZero, rejectsZero, zeroOf } from "./zero-values.ts";

/** A field of a message that old clients send. */
interface RequestField extends FieldPair {
  readonly path: string;
  /** The field in the old file. Undefined for a new field. */
  readonly before: ProtoField | undefined;
}

/** Lists the new fields with presence that a validator requires, so that it rejects the calls of old clients. */
export function unsentFieldsOfValidators(old: Proto, now: Proto, contracts: readonly Service[]): string[] {
  const unsent = requestFields(old, now, contracts).filter(({ own, declared, before }) => {
    // `unsentFields` reports a field whose absence means null.
    const arrivesAbsent = declared.cardinality === "one" && declared.presence === "explicit" && !isNullable(declared);
    return before === undefined && arrivesAbsent && own.isRequired && own.shape["x-catches"] !== true;
  });
  return [...new Set(unsent.map(({ path }) => findings.unsent(path)))];
}

/** Lists the exported fields that have gained presence, although their validator tells a zero from an absent value. */
export function lostZerosOfValidators(old: Proto, now: Proto, contracts: readonly Service[]): string[] {
  const lost = requestFields(old, now, contracts).filter(({ own: { shape }, owner, declared, before }) => {
    const gainsPresence = before?.presence === "implicit" && declared.presence === "explicit";
    if (!gainsPresence || before.cardinality !== "one" || !hasDerivedMark(owner)) return false;
    return !defaultsToZero(shape, zeroOf(before)) && !rejectsZero(shape, zeroOf(before));
  });
  const effect = 'old clients do not send its zero value (0, false or ""), so it now arrives as absent';
  return [...new Set(lost.map(({ path }) => `${path}: ${effect}. Remove its "optional", and add a new field`))];
}

function requestFields(old: Proto, now: Proto, contracts: readonly Service[]): RequestField[] {
  return contracts.flatMap((contract) => {
    const { plan } = matchService(contract, now);
    const oldMethods = old.services.get(contract.name)?.methods ?? [];
    return messagesWithoutCodec(contract).flatMap(({ method, role, source, path }) => {
      const rpc = plan?.methods.get(method)?.method;
      const request = oldMethods.find(({ name }) => name === rpc?.name)?.request;
      if (role !== "request" || rpc === undefined || request === undefined) return [];
      const sent = [...reachable<DeclaredType>([request], typesUsedBy)];
      return compareValidator(source, rpc.request, path, contract.methods[method] as Method, "request").pairs.flatMap(
        (pair) => {
          const { owner, declared } = pair;
          // Another message may have taken the place of an empty request.
          const message = owner === rpc.request ? request : sent.find(({ name }) => name === owner.name);
          if (message?.kind !== "message") return [];
          const before = message.fields.find(({ number }) => number === declared.number);
          return [{ ...pair, before, path: pathOf(owner.name, declared) }];
        },
      );
    });
  });
}
