import type { AnyCodec, Infer } from "@pipit/codec";
import { type Contract, type ContractMethod, findByName, methodNames, readableNames } from "@pipit/formats/internal";
import { embeddedPart } from "../proto/embedded-part.ts";
import { declarationOf, type EmbeddedProto } from "../proto/embedded-proto.ts";

/** Options in their ProtoJSON form, by the full name of their extension, such as `google.api.http`. */
type Options = Readonly<Record<string, unknown>>;

/** The parts of a method that name it in its embedded IDL. */
interface GeneratedMethod {
  readonly service?: string;
  readonly name?: string;
  readonly idl?: EmbeddedProto;
}

/**
 * Returns the custom options of a generated service or method, in their ProtoJSON form, by the full name of their
 * extension. A contract without an embedded `.proto` has none, so if you authorize by an option, refuse a method that
 * lacks it.
 *
 * @remarks
 * The generated module's `idl.options` also has the options of files and enums. A hand-written contract gets a
 * service's options if it has that service's name and that module's `idl`.
 *
 * @example
 * const role = customOptions(request.method)["acme.role"];
 * @throws TypeError for a contract of `loadProto`, or of a module that was generated without options; and for a
 * declaration with an option that was dropped, because it is invalid or its import was missing
 */
export function customOptions(declaration: Contract | ContractMethod): Options;
/** Returns the custom options of a generated message, or of its `field`. A case of a oneof is named `oneof.case`. */
export function customOptions<C extends AnyCodec>(
  message: C,
  field?: (keyof Infer<C> & string) | `${keyof Infer<C> & string}.${string}`,
): Options;
export function customOptions(declaration: Contract | ContractMethod | AnyCodec, field?: string): Options {
  if ("~def" in declaration) {
    const [idl, name] = declarationOf(declaration) ?? [];
    return optionsAt(idl, field === undefined ? `${name}` : `${name}/${field}`);
  }
  if ("methods" in declaration) {
    return optionsAt((Object.values(declaration.methods)[0] as GeneratedMethod | undefined)?.idl, declaration.name);
  }
  const method = declaration as GeneratedMethod;
  let key = methodKeys.get(method);
  if (key === undefined) methodKeys.set(method, (key = keyOf(method)));
  return optionsAt(method.idl, key);
}

const methodKeys = /* @__PURE__ */ new WeakMap<GeneratedMethod, string>();

/** The key of a method's options. It has the generated name, which a hand-written contract may spell differently. */
function keyOf({ idl, service = "", name = "" }: GeneratedMethod): string {
  const key = `${service}/${name}`;
  if (idl?.format !== "protobuf" || idl.options === undefined || Object.hasOwn(idl.options, key)) return key;
  const rpcs = embeddedPart(idl, service, name).services.get(service)?.methods ?? [];
  const [rpc, ...others] = findByName(rpcs, name);
  if (rpc === undefined || others.length > 0) return key;
  return `${service}/${methodNames(rpcs, readableNames)[rpcs.indexOf(rpc)]}`;
}

function optionsAt(idl: EmbeddedProto | undefined, key: string): Options {
  if (idl?.format !== "protobuf") return {};
  // An empty result would tell an authorization check that the method is unrestricted.
  if (idl.options === undefined) throw new TypeError(`The options of ${key} are not embedded. Run \`pipit generate\``);
  if (idl.droppedOptions !== undefined && Object.hasOwn(idl.droppedOptions, key)) {
    const text = `Cannot read the options of ${key}: ${idl.droppedOptions[key]?.join(", ")} is invalid or was not imported`;
    throw new TypeError(`${text}. Run \`pipit generate\` with -I for the file that defines it`);
  }
  return (Object.hasOwn(idl.options, key) ? idl.options[key] : undefined) ?? {};
}
