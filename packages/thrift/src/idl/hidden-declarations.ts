/**
 * A contract finds its declaration by name, and takes the first. Another file's declaration can so hide the one that
 * is meant. That is refused if their encodings differ: the ids that are meant would swap stored values.
 */
import type { EmbeddedIdl } from "@pipit/core";
import { lastPart } from "@pipit/formats/internal";
import { contractName } from "./contract-name.ts";
import { qualifiedName } from "./describe-type.ts";
import type { Thrift, ThriftEnum, ThriftService, ThriftStruct } from "./model.ts";
import { encodesLike } from "./same-encoding.ts";

type Declaration = ThriftStruct | ThriftEnum | ThriftService;

/** Describes the conflict if a contract of `meant` would get another encoding from `used`. */
export function describeHidden(used: Declaration, meant: Declaration | undefined): string | undefined {
  if (meant === undefined || encodesLike(used, meant)) return undefined;
  return (
    `${meant.file} and the included ${used.file} declare the ${meant.kind} ${meant.name} differently. Rename one of ` +
    `the two, or generate a separate module for ${meant.file}. Values that Pipit has stored have the ids of ${used.file}`
  );
}

/** Describes the conflict if `used` hides the service of a generated contract. Inputs come first in `idl.files`. */
export function hiddenGeneratedService(used: ThriftService, { files }: Thrift, idl: EmbeddedIdl): string | undefined {
  const namesakes = files.flatMap(({ services }) => services.filter(({ name }) => name === used.name));
  if (namesakes.length < 2) return undefined;
  const [meant] = Object.keys(idl.files).flatMap((path) => namesakes.filter(({ file }) => file === path));
  return describeHidden(used, meant);
}

/** Describes the conflict if `used` hides the generated type whose qualified name is exactly `name`. */
export function hiddenGeneratedStruct(used: ThriftStruct, { files }: Thrift, name: string): string | undefined {
  const types = files.flatMap((file) => file.types);
  return describeHidden(
    used,
    types.find((one) => one.name === used.name && qualifiedName(one) === name),
  );
}

/** Describes the conflict if `used` hides the service of a transport's files that has the namespace of the contract. */
export function hiddenNamespace(used: ThriftService, idls: readonly Thrift[], name: string): string | undefined {
  // A name without a namespace says too little to prefer an included file.
  const files = idls.flatMap((idl) => (name === lastPart(name) ? idl.files.slice(0, 1) : idl.files));
  const meant = files
    .filter((file) => contractName(file, used.name) === name)
    .flatMap(({ services }) => services)
    .find((service) => service.name === used.name);
  if (meant === undefined || encodesLike(used, meant)) return undefined;
  const [usedFile, meantFile] = [used, meant].map((service) => {
    const index = idls.findIndex((idl) => idl.files.some(({ services }) => services.includes(service)));
    return service.file || `file ${index + 1} of the option idl`;
  });
  return (
    `${name} is declared in ${meantFile}, but ${usedFile} has another service ${used.name}. Give each file its own ` +
    `transport, or rename one service. Earlier calls had the field ids of ${usedFile}`
  );
}
