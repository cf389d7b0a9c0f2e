/** Reads Java class files: https://docs.oracle.com/javase/specs/jvms/se21/html/jvms-4.html */
import { type JavaType, parseSignature, type Signature } from "./signature.ts";

/** The access flags of classes, fields and methods. */
export const Access = {
  public: 0x1,
  static: 0x8,
  final: 0x10,
  transient: 0x80,
  interface: 0x200,
  abstract: 0x400,
  synthetic: 0x1000,
  enum: 0x4000,
} as const;

/** A field or method of a class. */
export interface Member {
  readonly name: string;
  readonly flags: number;
  /** The erased types, which identify a method in a call. */
  readonly descriptor: Signature;
  readonly signature: Signature;
  readonly exceptions: readonly JavaType[];
  /** Empty unless the class was compiled with `javac -parameters`. */
  readonly parameterNames: readonly string[];
  readonly isDeprecated: boolean;
  /** A method's bytecode. Only in a {@link ClassCode}. */
  readonly code?: Buffer;
}

/** The declarations in a class file. */
export interface ClassFile {
  readonly name: string;
  readonly flags: number;
  readonly signature: Signature;
  /** Whether the class is anonymous, or declared inside a method. */
  readonly isLocal: boolean;
  readonly fields: readonly Member[];
  readonly methods: readonly Member[];
}

/** A number or string in the constant pool. A `long` is a bigint. */
export type Constant = number | bigint | string;

/** A field or method that an instruction refers to. */
export interface Reference {
  readonly owner: string;
  readonly name: string;
  readonly descriptor: Signature;
}

/** A class file with the bytecode of its methods, and the constant pool that the bytecode refers to. */
export interface ClassCode extends ClassFile {
  /** Undefined for other constants, such as classes. */
  constantAt(index: number): Constant | undefined;
  referenceAt(index: number): Reference;
}

/** The size of a constant pool entry after its tag, by tag. Tag 1 is a string, whose size varies. */
const constantSizes = [0, 0, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 4, 4, 2, 2];
const stringTag = 8;
const nameAndTypeTag = 12;

/**
 * Parses a class file of any Java version.
 *
 * @param withCode whether to return a {@link ClassCode}, which retains `bytes`
 * @throws Error if the file is malformed
 */
export function parseClassFile(bytes: Buffer, withCode: boolean): ClassFile | ClassCode {
  if (bytes.readUInt32BE(0) !== 0xcafebabe) throw new Error("it is not a class file");
  let pos = 8;
  const u16 = (): number => bytes.readUInt16BE((pos += 2) - 2);
  const list = <T>(item: () => T, length = u16()): T[] => Array.from({ length }, item);
  /** The position of each constant's tag. */
  const constants = [0];
  for (const count = u16(); constants.length < count;) {
    constants.push(pos);
    const tag = bytes.readUInt8(pos++);
    const size = tag === 1 ? u16() : (constantSizes[tag] ?? 0);
    if (size === 0 && tag !== 1) throw new Error(`its constant pool has the unknown tag ${tag}`);
    if (size === 8 && tag !== 1) constants.push(0); // a long or double takes two indexes
    pos += size;
  }
  const constant = (index: number, tag: number): number => {
    const at = constants[index] ?? 0;
    if (bytes[at] !== tag) throw new Error(`its constant ${index} has the wrong type`);
    return at + 1;
  };
  // Many members can share one long constant, so each is decoded and parsed only once.
  const texts: string[] = [];
  const signatures: Signature[] = [];
  const text = (index = u16()): string => (texts[index] ??= readModifiedUtf8(bytes, constant(index, 1)));
  const signature = (index = u16()): Signature => (signatures[index] ??= parseSignature(text(index)));
  const classType = (index = u16()): JavaType => {
    // Only `Object` and modules have no superclass.
    return { name: index === 0 ? "" : text(bytes.readUInt16BE(constant(index, 7))).replaceAll("/", "."), args: [] };
  };
  const attributes = (): Partial<Member & ClassFile> => {
    const found: { -readonly [K in keyof (Member & ClassFile)]?: (Member & ClassFile)[K] } = {};
    for (let left = u16(); left > 0; left--) {
      const name = text();
      const end = pos + 4 + bytes.readUInt32BE(pos);
      pos += 4;
      if (name === "Signature") found.signature = signature();
      else if (name === "Exceptions") found.exceptions = list(() => classType());
      else if (name === "Code" && withCode) found.code = bytes.subarray(pos + 8, pos + 8 + bytes.readUInt32BE(pos + 4));
      else if (name === "Deprecated") found.isDeprecated = true;
      else if (name === "EnclosingMethod") found.isLocal = true;
      else if (name === "MethodParameters") {
        const pairs = list(() => [u16(), u16()], bytes.readUInt8(pos++));
        found.parameterNames = pairs.map(([index]) => (index === 0 ? "" : text(index)));
      }
      if (pos > end) throw new Error(`its attribute ${name} is truncated`);
      pos = end;
    }
    return found;
  };
  const member = (): Member => {
    const flags = u16();
    const name = text();
    const descriptor = signature();
    const defaults = { signature: descriptor, exceptions: [], parameterNames: [], isDeprecated: false };
    return { name, flags, descriptor, ...defaults, ...attributes() };
  };
  const flags = u16();
  const { name } = classType();
  const erased: Signature = { variables: new Map(), parameters: [], types: [classType(), ...list(() => classType())] };
  const fields = list(member);
  const methods = list(member);
  const file: ClassFile = { name, flags, fields, methods, signature: erased, isLocal: false, ...attributes() };
  if (!withCode) return file;
  const constantAt = (index: number): Constant | undefined => {
    const at = constants[index] ?? 0;
    return bytes[at] === stringTag ? text(bytes.readUInt16BE(at + 1)) : readNumber(bytes, at);
  };
  const referenceAt = (index: number): Reference => {
    const at = (constants[index] ?? 0) + 1;
    const nameAndType = constant(bytes.readUInt16BE(at + 2), nameAndTypeTag);
    const name = text(bytes.readUInt16BE(nameAndType));
    const descriptor = signature(bytes.readUInt16BE(nameAndType + 2));
    return { owner: classType(bytes.readUInt16BE(at)).name, name, descriptor };
  };
  return { ...file, constantAt, referenceAt };
}

/** Reads the constant whose tag is at `pos`, if it is an int, float, long or double. */
function readNumber(bytes: Buffer, pos: number): number | bigint | undefined {
  switch (bytes[pos]) {
    case 3:
      return bytes.readInt32BE(pos + 1);
    case 4:
      return bytes.readFloatBE(pos + 1);
    case 5:
      return bytes.readBigInt64BE(pos + 1);
    case 6:
      return bytes.readDoubleBE(pos + 1);
    default:
      return undefined;
  }
}

/** Decodes a length-prefixed string in Java's modified UTF-8, in which each UTF-16 code unit has 1 to 3 bytes. */
function readModifiedUtf8(bytes: Buffer, pos: number): string {
  const encoded = bytes.toString("latin1", pos + 2, pos + 2 + bytes.readUInt16BE(pos));
  return encoded.replaceAll(/[\xc0-\xdf].|[\xe0-\xef]../gs, (unit) => {
    const bits = (i: number): number => unit.charCodeAt(i) & 0x3f;
    return String.fromCharCode(
      unit.length === 2 ? (bits(0) << 6) | bits(1) : (bits(0) << 12) | (bits(1) << 6) | bits(2),
    );
  });
}
