/**
 * A generated contract finds its declaration by name, and takes the first in the embedded files. An earlier input's
 * include can so hide a later input's declaration. That only gets a warning, because stored values have those bytes.
 */
import { warnOnce } from "@pipit/codec/internal";
import type { EmbeddedIdl } from "@pipit/core";
import { qualifiedName } from "./describe-type.ts";
import type { Thrift, ThriftEnum, ThriftService, ThriftStruct } from "./model.ts";
import { encodesLike } from "./same-encoding.ts";

type Declaration = ThriftStruct | ThriftEnum | ThriftService;

/** Returns the warning for a generated contract of `meant` that is matched against `used`, unless that is harmless. */
export function hiddenWarning(used: Declaration, meant: Declaration): string | undefined {
  if (encodesLike(used, meant)) return undefined;
  const subject = meant.kind === "service" ? "The generated contract" : "thriftCodec";
  return (
    `${subject} takes the field ids of the ${meant.kind} ${meant.name} from the included ${used.file}, not from ` +
    `${meant.file}. Rename one of the two declarations, or generate a separate module for ${meant.file}. That ` +
    `changes the bytes: values that Pipit has stored have the ids of ${used.file}`
  );
}

/** Warns once if `used` hides the service of a generated contract. The module's inputs come first in `idl.files`. */
export function warnIfServiceIsHidden(used: ThriftService, { files }: Thrift, idl: EmbeddedIdl): void {
  const namesakes = files.flatMap(({ services }) => services.filter(({ name }) => name === used.name));
  if (namesakes.length < 2) return;
  const [meant] = Object.keys(idl.files).flatMap((path) => namesakes.filter(({ file }) => file === path));
  warnIfHidden(used, meant);
}

/** Warns once if `used` hides the generated type whose qualified name is exactly `name`. */
export function warnIfStructIsHidden(used: ThriftStruct, { files }: Thrift, name: string): void {
  const meant = files
    .flatMap(({ types }) => types)
    .find((one) => one.name === used.name && qualifiedName(one) === name);
  warnIfHidden(used, meant);
}

function warnIfHidden(used: Declaration, meant: Declaration | undefined): void {
  const warning = meant && hiddenWarning(used, meant);
  if (warning !== undefined) warnOnce(warning);
}
