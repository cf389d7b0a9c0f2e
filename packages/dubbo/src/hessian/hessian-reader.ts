import {
  boxedWords,
  chargeMemory,
  fail,
  failTruncated,
  fieldSegment,
  grownArrayWords,
  heavyWords,
  maxDepth,
  objectWords,
  toCodecError,
  toDate,
  viewOf,
  withSegment,
} from "@pipit/codec/internal";
import { readAscii, readUnits } from "./hessian-text.ts";
import { JavaClass, type JavaContainer, JavaList, JavaMap, JavaObject, WholeDouble } from "./java-values.ts";
import { findCachedClass, cacheClass } from "./known-classes.ts";

/**
 * The maximum objects, lists and maps per message. Each takes about 100 bytes of memory, but may encode as one byte.
 */
export const maxContainers = 500_000;

/** A list repeats its type name for one byte, and writing it again compares all of the name. */
const maxTypeChars = 4096;

/** The Hessian2 byte ("Z") that terminates a map or a variable-length list. */
const endByte = 0x5a;

/** The Hessian2 tag bytes that start a 32-bit integer ("I"), null ("N") or a long string ("R" and "S"). */
const plainTags: ReadonlySet<number> = new Set([0x49, 0x4e, 0x52, 0x53]);

/** The Hessian2 tag byte ("C") that starts a class definition, which precedes the first object of that class. */
const classTag = 0x43;

const stringWords = /* @__PURE__ */ boxedWords("string");
const dateWords = /* @__PURE__ */ boxedWords("date");

/**
 * Reads consecutive Hessian2 values from one message. They share class definitions, type names and references. Every
 * method throws a `Fault` for malformed bytes.
 */
export class HessianReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #end: number;
  readonly #classes: JavaClass[] = [];
  readonly #types: string[] = [];
  readonly #containers: JavaContainer[] = [];
  readonly #isLossless: boolean;
  #depth = 0;
  /** The byte offset in the input at which the next value begins. */
  pos: number;

  /** Creates a reader. If `isLossless`, a `long` is always a bigint, and a whole `double` is a {@link WholeDouble}. */
  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length, isLossless = false) {
    this.#isLossless = isLossless;
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
    this.pos = start;
    this.#end = end;
  }

  get isAtEnd(): boolean {
    return this.pos >= this.#end;
  }

  /** Reads the next Hessian2 value, of any type, and advances the read position. */
  read(): unknown {
    let tag = this.#byte();
    for (; tag === classTag; tag = this.#byte()) this.#defineClass();
    if (tag < 0x20) return this.#text(tag);
    if (tag < 0x30) return this.#copy(tag - 0x20);
    if (tag < 0x34) return this.#text(((tag - 0x30) << 8) | this.#byte());
    if (tag < 0x38) return this.#copy(((tag - 0x34) << 8) | this.#byte());
    if (tag < 0x40) return this.#long(((tag - 0x3c) << 16) | this.#u16());
    if (tag < 0x60) return this.#readTagged(tag);
    if (tag < 0x70) return this.#object(tag - 0x60);
    if (tag < 0x78) return this.#list(this.#type(), tag - 0x70);
    if (tag < 0x80) return this.#list(undefined, tag - 0x78);
    if (tag < 0xc0) return tag - 0x90;
    if (tag < 0xd0) return ((tag - 0xc8) << 8) | this.#byte();
    if (tag < 0xd8) return ((tag - 0xd4) << 16) | this.#u16();
    return this.#long(tag < 0xf0 ? tag - 0xe0 : ((tag - 0xf8) << 8) | this.#byte());
  }

  #long(value: number | bigint): number | bigint {
    if (!this.#isLossless) return value;
    chargeMemory(4);
    return BigInt(value);
  }

  #double(value: number): number | WholeDouble {
    if (!this.#isLossless) return value;
    chargeMemory(4);
    return Number.isInteger(value) ? new WholeDouble(value) : value;
  }

  /** Reads a string, such as a method name. Returns undefined for null. */
  readText(): string | undefined {
    const value = this.#plain();
    if (value === null) return undefined;
    return typeof value === "string" ? value : fail("malformed", "expected a Hessian string");
  }

  /**
   * Reads a string, integer or null, as used for the type or length of an object, list or map. Rejects other values,
   * since nested objects, lists or maps there would permit endless recursion.
   */
  #plain(): unknown {
    const tag = this.#bytes[this.pos] as number;
    const isScalar = tag < 0x20 || (tag >= 0x30 && tag < 0x34) || (tag >= 0x80 && tag < 0xd8) || plainTags.has(tag);
    return isScalar ? this.read() : fail("malformed", "expected a Hessian string or integer");
  }

  // Reads a value whose tag is in the ASCII range "A" to "_".
  #readTagged(tag: number): unknown {
    switch (tag) {
      case 0x41: // A
      case 0x42: // B
        return this.#longBytes(tag);
      case 0x44: // D
        return this.#double(this.#view.getFloat64(this.#skip(8)));
      case 0x46: // F
        return false;
      case 0x48: // H
        return this.#map(undefined);
      case 0x49: // I
        return this.#view.getInt32(this.#skip(4));
      case 0x4a: // J
        chargeMemory(dateWords);
        return toDate(Number(this.#view.getBigInt64(this.#skip(8))));
      case 0x4b: // K
        chargeMemory(dateWords);
        return toDate(this.#view.getInt32(this.#skip(4)) * 60_000);
      case 0x4c: // L
        return this.#long(toNumber(this.#view.getBigInt64(this.#skip(8))));
      case 0x4d: // M
        return this.#map(this.#type());
      case 0x4e: // N
        return null;
      case 0x4f: // O
        return this.#object(this.#natural());
      case 0x51: // Q
        return this.#reference();
      case 0x52: // R
      case 0x53: // S
        return this.#longText(tag);
      case 0x54: // T
        return true;
      case 0x55: // U
        return this.#list(this.#type(), undefined);
      case 0x56: // V
        return this.#list(this.#type(), this.#count());
      case 0x57: // W
        return this.#list(undefined, undefined);
      case 0x58: // X
        return this.#list(undefined, this.#count());
      case 0x59: // Y
        return this.#long(this.#view.getInt32(this.#skip(4)));
      case 0x5b:
      case 0x5c:
        return this.#double(tag - 0x5b);
      case 0x5d:
        return this.#double(this.#view.getInt8(this.#skip(1)));
      case 0x5e:
        return this.#double(this.#view.getInt16(this.#skip(2)));
      case 0x5f:
        return this.#double(this.#view.getInt32(this.#skip(4)) * 0.001);
      default:
        return fail("malformed", `unknown Hessian tag 0x${tag.toString(16)}`);
    }
  }

  #skip(size: number): number {
    const start = this.pos;
    if (size > this.#end - start) failTruncated();
    this.pos = start + size;
    return start;
  }

  #byte(): number {
    if (this.pos >= this.#end) failTruncated();
    return this.#bytes[this.pos++] as number;
  }

  #u16(): number {
    return this.#view.getUint16(this.#skip(2));
  }

  #copy(size: number): Uint8Array {
    const start = this.#skip(size);
    chargeMemory(heavyWords);
    return new Uint8Array(this.#bytes.subarray(start, this.pos));
  }

  #text(length: number): string {
    chargeMemory(stringWords);
    const ascii = readAscii(this.#bytes, this.pos, this.#end, length);
    if (ascii !== undefined) {
      this.pos += length;
      return ascii;
    }
    const { text, end } = readUnits(this.#bytes, this.pos, this.#end, length);
    this.pos = end;
    return text;
  }

  /** Reads a chunked string. Each chunk has the tag "R", except the last, which may use any string encoding. */
  #longText(first: number): string {
    let text = this.#text(this.#u16());
    for (let tag = first; tag === 0x52;) {
      tag = this.#byte();
      if (tag < 0x20) text += this.#text(tag);
      else if (tag >= 0x30 && tag < 0x34) text += this.#text(((tag - 0x30) << 8) | this.#byte());
      else if (tag === 0x52 || tag === 0x53) text += this.#text(this.#u16());
      else fail("malformed", "expected the next chunk of a Hessian string");
    }
    return text;
  }

  #longBytes(first: number): Uint8Array {
    // The start and end of each chunk.
    const bounds: number[] = [];
    const add = (size: number): void => {
      chargeMemory(2);
      bounds.push(this.#skip(size), this.pos);
    };
    chargeMemory(heavyWords);
    add(this.#u16());
    for (let tag = first; tag === 0x41;) {
      tag = this.#byte();
      if (tag >= 0x20 && tag < 0x30) add(tag - 0x20);
      else if (tag >= 0x34 && tag < 0x38) add(((tag - 0x34) << 8) | this.#byte());
      else if (tag === 0x41 || tag === 0x42) add(this.#u16());
      else fail("malformed", "expected the next chunk of a Hessian binary value");
    }
    return joined(this.#bytes, bounds);
  }

  /** Reads an index or a count: a non-negative integer. */
  #natural(): number {
    const value = this.#plain();
    const isNatural = typeof value === "number" && Number.isInteger(value) && value >= 0;
    return isNatural ? value : fail("malformed", "expected a non-negative count or index");
  }

  /** Reads a count of elements of at least one byte each, and rejects an impossible count before allocating. */
  #count(): number {
    const count = this.#natural();
    return count > this.#end - this.pos ? fail("limit", `element count ${count} exceeds the remaining bytes`) : count;
  }

  /** Reads the Java type name of a list or map, which is sent as a string or as the index of an earlier type name. */
  #type(): string {
    const type = this.#plain();
    if (typeof type === "string") {
      if (type.length > maxTypeChars)
        fail("limit", `the type name of a list or map exceeds ${maxTypeChars} characters`);
      this.#types.push(type);
      return type;
    }
    return this.#types[type as number] ?? fail("malformed", "expected the type name of a Hessian list or map");
  }

  #defineClass(): void {
    const start = this.pos;
    chargeMemory(2 * objectWords);
    const known = findCachedClass(this.#bytes, this.#view, start, this.#end);
    if (known !== undefined) {
      this.pos += known.size;
      this.#classes.push(known.type);
      return;
    }
    const name = this.readText() ?? fail("malformed", "expected a class name in a Hessian class definition");
    const fields = Array.from(
      { length: this.#count() },
      () => this.readText() ?? fail("malformed", "expected a field name in a Hessian class"),
    );
    const type = new JavaClass(name, fields);
    cacheClass(this.#bytes, start, this.pos, type);
    this.#classes.push(type);
  }

  #reference(): JavaContainer {
    const found =
      this.#containers[this.#natural()] ??
      fail("malformed", "Hessian back-reference to an object that is not earlier in the message");
    if (found.converted === undefined) {
      chargeMemory(heavyWords + objectWords);
      found.converted = new Map();
    }
    return found;
  }

  #enter<T extends JavaContainer>(container: T): T {
    if (this.#containers.length >= maxContainers) {
      fail("limit", `more than ${maxContainers} objects, lists and maps in one message`);
    }
    // The innermost value may be a container only in Java: a UUID, an enum constant or an array of numbers.
    if (++this.#depth > maxDepth + 1) fail("depth", `Hessian value is nested deeper than ${maxDepth} levels`);
    chargeMemory(objectWords + 1);
    this.#containers.push(container);
    return container;
  }

  #object(index: number): JavaObject {
    const type =
      this.#classes[index] ?? fail("malformed", "Hessian object refers to a class definition that was not sent");
    const { fields } = type;
    chargeMemory(objectWords + fields.length);
    // An array that grows would take at least 17 slots.
    const values = fields.length < 17 ? new Array<unknown>(fields.length) : [];
    const object = this.#enter(new JavaObject(type, values));
    let i = 0;
    try {
      for (; i < fields.length; i++) values[i] = this.read();
    } catch (error) {
      throw withSegment(error, segmentOf(fields[i]));
    }
    if (type.causeAt >= 0 && values[type.causeAt] === object) values[type.causeAt] = null;
    this.#depth--;
    return object;
  }

  #list(type: string | undefined, length: number | undefined): JavaList {
    const list = this.#enter(new JavaList(type));
    const { items } = list;
    try {
      chargeMemory(grownArrayWords(length ?? 1));
      if (length !== undefined) for (let i = 0; i < length; i++) items.push(this.read());
      else {
        while (!this.#isOver()) {
          chargeMemory(1);
          items.push(this.read());
        }
      }
    } catch (error) {
      throw withSegment(error, `[${items.length}]`);
    }
    this.#depth--;
    return list;
  }

  #map(type: string | undefined): JavaMap {
    const map = this.#enter(new JavaMap(type));
    const { keys, values } = map;
    chargeMemory(2 * grownArrayWords(0));
    try {
      while (!this.#isOver()) {
        chargeMemory(keys.length === 0 ? 2 * grownArrayWords(1) : 2);
        keys.push(this.read());
        values.push(this.read());
      }
    } catch (error) {
      throw withSegment(error, keys.length > values.length ? segmentOf(keys.at(-1)) : " (key)");
    }
    this.#depth--;
    return map;
  }

  #isOver(): boolean {
    if (this.isAtEnd) failTruncated();
    if (this.#bytes[this.pos] !== endByte) return false;
    this.pos++;
    return true;
  }
}

/** Reads a message that holds a single value. @throws CodecError for malformed or trailing bytes */
export function readWhole(from: HessianReader): unknown {
  const start = from.pos;
  try {
    const value = from.read();
    return from.isAtEnd ? value : fail("trailing", "unexpected bytes after the end of the Hessian value");
  } catch (error) {
    throw toCodecError(error, from.pos - start);
  }
}

/** Formats a field name or map key as one segment of the path in a decoding error, such as `.name` or `[3]`. */
function segmentOf(key: unknown): string {
  return typeof key === "string" ? fieldSegment(key) : `[${typeof key === "number" ? key : "…"}]`;
}

/** Converts to a number if that is exact, and otherwise keeps the bigint. */
function toNumber(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

function joined(bytes: Uint8Array, bounds: readonly number[]): Uint8Array {
  const size = bounds.reduce((sum, bound, i) => (i % 2 === 0 ? sum - bound : sum + bound), 0);
  const whole = new Uint8Array(size);
  let pos = 0;
  for (let i = 0; i < bounds.length; i += 2) {
    const piece = bytes.subarray(bounds[i], bounds[i + 1]);
    whole.set(piece, pos);
    pos += piece.length;
  }
  return whole;
}
