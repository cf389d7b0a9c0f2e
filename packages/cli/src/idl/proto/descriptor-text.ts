/*
 * Converts file descriptors (`google/protobuf/descriptor.proto`), as gRPC reflection returns them, to `.proto` source.
 * The types below list only the fields that contracts depend on.
 */

/** The parts of a `google.protobuf.FileDescriptorProto`, the parsed form of a `.proto` file, that contracts need. */
export interface FileDescriptor {
  readonly name?: string;
  readonly package?: string;
  readonly dependency: readonly string[];
  /** The indexes in `dependency` of the `import public` statements. */
  readonly publicDependency: readonly number[];
  readonly messageType: readonly MessageDescriptor[];
  readonly enumType: readonly EnumDescriptor[];
  readonly service: readonly ServiceDescriptor[];
  readonly syntax?: string;
  readonly edition?: string;
  readonly options?: Featured;
}

/** Descriptor options with the Protobuf edition features that are needed here: field presence and enum type. */
interface Featured {
  readonly features?: { readonly fieldPresence?: string; readonly enumType?: string };
}

interface MessageDescriptor {
  readonly name: string;
  readonly field: readonly FieldDescriptor[];
  readonly nestedType: readonly MessageDescriptor[];
  readonly enumType: readonly EnumDescriptor[];
  readonly oneofDecl: readonly { readonly name: string }[];
  readonly options?: { readonly mapEntry?: boolean };
}

interface FieldDescriptor {
  readonly name: string;
  readonly number: number;
  readonly label?: "optional" | "required" | "repeated";
  readonly type: string;
  /** The fully qualified name of a message or enum type, with a leading dot. */
  readonly typeName?: string;
  readonly oneofIndex?: number;
  readonly proto3Optional?: boolean;
  readonly defaultValue?: string;
  readonly options?: Featured;
}

interface EnumDescriptor {
  readonly name: string;
  readonly value: readonly { readonly name: string; readonly number: number }[];
  readonly options?: Featured & { readonly allowAlias?: boolean };
}

interface ServiceDescriptor {
  readonly name: string;
  readonly method: readonly {
    readonly name: string;
    readonly inputType: string;
    readonly outputType: string;
    readonly clientStreaming?: boolean;
    readonly serverStreaming?: boolean;
    readonly options?: { readonly idempotencyLevel?: string };
  }[];
}

/** The `.proto` source of a file. Omits most options, extensions and reserved numbers, which contracts do not need. */
export function textOfDescriptor(file: FileDescriptor): string {
  const syntax =
    file.syntax === "editions"
      ? `edition = "${file.edition?.replace(/^edition_/, "")}";`
      : `syntax = "${file.syntax ?? "proto2"}";`;
  return [
    syntax,
    ...(file.package === undefined ? [] : [`package ${file.package};`]),
    ...featuresOf(file).map((feature) => `option ${feature};`),
    ...file.dependency.map((path, i) => {
      return `import ${file.publicDependency.includes(i) ? "public " : ""}${JSON.stringify(path)};`;
    }),
    ...file.enumType.map(enumText),
    ...file.messageType.map((type) => messageText(type, file.syntax)),
    ...file.service.map(serviceText),
  ].join("\n");
}

function featuresOf({ options }: { readonly options?: Featured }): string[] {
  const { fieldPresence, enumType } = options?.features ?? {};
  return [
    ...(fieldPresence === undefined ? [] : [`features.field_presence = ${fieldPresence.toUpperCase()}`]),
    ...(enumType === undefined ? [] : [`features.enum_type = ${enumType.toUpperCase()}`]),
  ];
}

function messageText(type: MessageDescriptor, syntax: string | undefined): string {
  const entries = type.nestedType.filter(({ options }) => options?.mapEntry === true);
  const textOf = (field: FieldDescriptor, isInOneof: boolean): string => {
    const entry = entries.find(({ name }) => field.typeName?.endsWith(`.${name}`));
    if (entry !== undefined) {
      const [key, value] = entry.field.map(typeOf);
      return `map<${key}, ${value}> ${field.name} = ${field.number};`;
    }
    const isProto2 = syntax !== "proto3" && syntax !== "editions";
    const hasLabel = !isInOneof && (isProto2 || field.label === "repeated" || field.proto3Optional === true);
    const options = [...defaultOf(field), ...featuresOf(field)];
    const bracket = options.length > 0 ? ` [${options.join(", ")}]` : "";
    return `${hasLabel ? `${field.label} ` : ""}${typeOf(field)} ${field.name} = ${field.number}${bracket};`;
  };
  const isInOneof = ({ oneofIndex, proto3Optional }: FieldDescriptor): boolean =>
    oneofIndex !== undefined && proto3Optional !== true;
  // Keep the order of the fields: a oneof takes the position of its first field.
  const members = type.field.flatMap((field) => {
    if (!isInOneof(field)) return [textOf(field, false)];
    const cases = type.field.filter((one) => isInOneof(one) && one.oneofIndex === field.oneofIndex);
    if (cases[0] !== field) return [];
    const { name } = type.oneofDecl[field.oneofIndex as number] as { readonly name: string };
    return [`oneof ${name} {`, ...cases.map((one) => textOf(one, true)), "}"];
  });
  const nested = type.nestedType.filter((one) => !entries.includes(one));
  return [
    `message ${type.name} {`,
    ...type.enumType.map(enumText),
    ...nested.map((one) => messageText(one, syntax)),
    ...members,
    "}",
  ].join("\n");
}

function typeOf({ type, typeName }: FieldDescriptor): string {
  return typeName ?? type;
}

/** The `default` option of a field. Descriptors store `bytes` defaults escaped, but `string` defaults unescaped. */
function defaultOf({ type, defaultValue }: FieldDescriptor): string[] {
  if (defaultValue === undefined) return [];
  if (type === "bytes") return [`default = "${defaultValue}"`];
  const escaped = defaultValue.replaceAll(/["\\]/g, "\\$&").replaceAll("\n", "\\n");
  return [`default = ${type === "string" ? `"${escaped}"` : defaultValue}`];
}

function enumText(type: EnumDescriptor): string {
  const { name, value, options } = type;
  const alias = options?.allowAlias === true ? ["option allow_alias = true;"] : [];
  const features = featuresOf(type).map((feature) => `option ${feature};`);
  const values = value.map((one) => `${one.name} = ${one.number};`);
  return [`enum ${name} {`, ...alias, ...features, ...values, "}"].join("\n");
}

function serviceText({ name, method }: ServiceDescriptor): string {
  const methods = method.map((one) => {
    const request = `${one.clientStreaming === true ? "stream " : ""}${one.inputType}`;
    const reply = `${one.serverStreaming === true ? "stream " : ""}${one.outputType}`;
    const level = one.options?.idempotencyLevel?.toUpperCase();
    const option = level === undefined ? "" : ` option idempotency_level = ${level}; `;
    return `rpc ${one.name} (${request}) returns (${reply}) {${option}}`;
  });
  return [`service ${name} {`, ...methods, "}"].join("\n");
}
