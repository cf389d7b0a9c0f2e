import { warnOnce } from "@pipit/codec/internal";
import { lastPart, splitWords } from "@pipit/idl/internal";
import type { ProtoEnum } from "../proto/model/proto.ts";

/** The words by which `.proto` files mark a zero value that stands for no particular value. */
const placeholder =
  /(?:^|_)(?:un(?:specified|known[a-z]*|defined|recogni[sz]ed|set|used|initiali[sz]ed|assigned|determined)|not_(?:set|specified|known|applicable)|do_not_use|invalid|no|none|null|nil|default|other|reserved)(?![a-z])/i;

/** Warns once if a fallback that is sent as 0, because the `.proto` lacks it, arrives as a value such as `ADMIN`. */
export function warnIfZeroHasMeaning(type: ProtoEnum, fallback: string): void {
  const zeros = type.values.filter(({ number }) => number === 0);
  const [zero] = zeros;
  // In `DEFAULT_ROLE_ADMIN` of the enum `DefaultRole`, only the last word describes the value.
  const prefix = `${splitWords(lastPart(type.name))}_`.toUpperCase();
  const names = zeros.map(({ name }) => splitWords(name).toUpperCase().replace(prefix, "_"));
  if (zero === undefined || names.some((name) => placeholder.test(name))) return;
  warnOnce(
    `${type.name} has no value for the fallback "${fallback}", so it is sent as 0, which peers read as ${zero.name}. ` +
      `Add a value for "${fallback}" to the .proto, or add ${zero.name} to the contract's enumeration, ` +
      "so that sending the fallback fails",
  );
}
