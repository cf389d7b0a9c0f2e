/**
 * The reason that a value, a message or a schema was rejected. See {@link CodecError.code}.
 *
 * - `type`: the value's type does not match the schema (encode)
 * - `range`: a number, length or date is out of range for its type (both)
 * - `missing`: a required field is absent (encode)
 * - `variant`: an unknown enumeration value or union tag (both)
 * - `text`: a key has a lone surrogate, which UTF-8 cannot represent (encode), or the bytes are not UTF-8 (decode)
 * - `cycle`: the value contains itself (encode)
 * - `depth`: the nesting limit is exceeded (both)
 * - `truncated`: the input ends in the middle of a value (decode)
 * - `trailing`: bytes are left over after the value (decode)
 * - `malformed`: an invalid encoding: unused bits set, over-long integers, duplicate keys, reserved values (decode)
 * - `limit`: the value would take far more memory than its encoded size, or exceeds a configured limit (both)
 * - `schema`: the schema is invalid or exceeds the schema limits
 * - `incompatible`: the reader cannot read values of the writer's schema
 * - `invalid`: the validator of `checked` rejected a decoded value
 * - `getter`: a getter, proxy or iterator of the value threw during encoding; see `cause`
 */
export type CodecErrorCode =
  | "type"
  | "range"
  | "missing"
  | "variant"
  | "text"
  | "cycle"
  | "depth"
  | "truncated"
  | "trailing"
  | "malformed"
  | "limit"
  | "schema"
  | "incompatible"
  | "invalid"
  | "getter";

/** Identifies a CodecError across multiple installed copies of this package. */
const brand: symbol = Symbol.for("@pipit/codec.CodecError");

/** How many characters from the start and from the end of a long field path are shown in an error message. */
const pathEndLength = 60;

/** Omits the middle of a long path, so that the reason after it stays readable and survives truncation. */
function shorten(path: string): string {
  if (path.length <= 3 * pathEndLength) return path;
  const start = path.slice(0, pathEndLength).replace(/(?<=..)[.[][^.[]*$/, "");
  const end = path.slice(-pathEndLength).replace(/^[^.[]*(?=[.[])/, "");
  return `${start} … ${end}`;
}

/**
 * The error thrown for invalid values, bytes and schemas. Its message is `path: detail`, such as
 * `$.orders[3].price: expected f64, got string "x"`. The message omits the middle of a long path. After a failed
 * encode, the writer's position is unchanged.
 *
 * `instanceof` also matches errors from another copy of this package.
 */
export class CodecError extends Error {
  /** The machine-readable reason. */
  declare readonly code: CodecErrorCode;
  /** The location of the error in the value: `$` is the root, followed by `.field`, `["odd field"]` or `[index]`. */
  declare readonly path: string;
  /** The byte offset in the message at which decoding failed. Undefined for encoding errors. */
  declare readonly offset: number | undefined;
  /** The error's message without the leading path, such as `expected f64, got string "x"`. */
  declare readonly detail: string;
  /** @internal Whether an object, such as a `Decimal`, was given for a string. Not enumerable. */
  declare readonly needsText?: boolean | undefined;

  constructor(code: CodecErrorCode, detail: string, path = "$", offset?: number, options?: { cause?: unknown }) {
    super(`${shorten(path)}: ${detail}`, options);
    Object.assign(this, { code, path, offset, detail });
    Object.defineProperty(this, brand, { value: true });
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return isCodecError(value);
  }
}
Object.defineProperty(CodecError.prototype, "name", { value: "CodecError", configurable: true, writable: true });

/** Whether `value` is a {@link CodecError} of this or another copy of the package. */
export function isCodecError(value: unknown): value is CodecError {
  return typeof value === "object" && value !== null && brand in value;
}

/** Formats a field for an error path: `.name`, or `["name"]` for a non-identifier. Truncates at 64 characters. */
export function fieldSegment(name: string): string {
  return /^[A-Za-z_$][\w$]{0,63}$/.test(name) ? `.${name}` : `[${quote(name, 64)}]`;
}

/** Parses an error path, such as `$.orders[3]["odd key"][number 1.5]`, into its keys. */
export function pathKeys(path: string): PropertyKey[] {
  const keys = path.matchAll(/\.([\w$]+)|\[(?:\w+ )?([-+.\de]+|"(?:[^"\\]|\\.)*")\]/g);
  return Array.from(keys, ([, name, json]) => name ?? parseKey(json as string));
}

function parseKey(json: string): PropertyKey {
  try {
    return JSON.parse(json) as PropertyKey;
  } catch {
    return json;
  }
}

/** Returns the built-in class of a value, such as `Object`, `Map` or `Date`. Works across realms. */
export function classNameOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}

/** Describes a value for an error message: its type, and the value itself if it is short. */
export function describeValue(value: unknown): string {
  if (value === null || typeof value === "boolean") return String(value);
  if (typeof value === "string") return `string ${quote(value, 40)}`;
  if (typeof value === "bigint" && BigInt.asIntN(128, value) !== value) return "a bigint over 128 bits";
  if (typeof value === "number" || typeof value === "bigint")
    return `${typeof value} ${Object.is(value, -0) ? "-0" : value}`;
  if (Array.isArray(value)) return `array of ${value.length}`;
  const name = classNameOf(value);
  return typeof value === "object" && name !== "Object" ? name : typeof value;
}

function quote(text: string, maxLength: number): string {
  return JSON.stringify(text.length > maxLength ? `${text.slice(0, maxLength)}…` : text);
}
