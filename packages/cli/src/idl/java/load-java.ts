/** Builds contracts for Java interfaces at run time, for `pipit call`. */
import * as codecs from "@pipit/codec";
import { bidi, serverStream, type Service, service, unary } from "@pipit/core";
import { embeddedFiles, readServices } from "./java-services.ts";
import type { Declared, CodecShape } from "./java-types.ts";

type Maker = (...args: readonly unknown[]) => codecs.AnyCodec;

/** Returns the contracts that `pipit generate` would write for the jars, folders and interfaces in `inputs`. */
export function loadJava(inputs: readonly string[]): Service[] {
  const java = readServices(inputs, {});
  const makers = codecs as unknown as Readonly<Record<string, Maker>>;
  const known = new Map<Declared, codecs.AnyCodec>();
  const codecOf = (shape: CodecShape | undefined): codecs.AnyCodec => {
    if (shape === undefined) return codecs.struct({});
    if ("kind" in shape) return known.get(shape) as codecs.AnyCodec;
    const maker = makers[shape.codec] as Maker;
    const args = shape.of?.map(codecOf);
    if (args === undefined) return maker as unknown as codecs.AnyCodec;
    if (shape.codec === "tuple") return maker(args);
    const given = shape.options !== undefined && "default" in shape.options ? shape.options.default : undefined;
    return maker(...args, typeof given === "object" ? { default: given.create } : shape.options);
  };
  for (const declared of java.declared) {
    const { kind, type, members, constants } = declared;
    // Getters permit recursive types.
    const getters = Array.from(members, ([name, shape]) => [name, { enumerable: true, get: () => codecOf(shape) }]);
    const content = kind === "enumeration" ? constants : Object.defineProperties({}, Object.fromEntries(getters));
    const maker = makers[kind === "unknownSubclass" ? "message" : kind] as Maker;
    known.set(declared, maker(content, kind === "union" ? {} : { name: type.name }));
  }
  const idl = { format: "java", files: Object.fromEntries(embeddedFiles(java)) };
  return Array.from(java.services, ([name, methods]) => {
    const members = Array.from(methods, ([key, { kind, request, response, errors }]) => {
      const options = { errors: Object.fromEntries(Array.from(errors, ([error, type]) => [error, codecOf(type)])) };
      return [
        key,
        ({ unary, serverStream, bidi }[kind] as typeof unary)(
          codecOf(request) as never,
          codecOf(response) as never,
          options as never,
        ),
      ];
    });
    return service(name, Object.fromEntries(members), { idl });
  });
}
