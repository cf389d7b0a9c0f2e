import { CodecError, type CodecErrorCode, describeValue, isCodecError } from "./codec-error.ts";

/** Identifies a Fault across multiple installed copies of this package. */
const brand: symbol = /* @__PURE__ */ Symbol.for("@pipit/codec.Fault");

/**
 * The internal exception of encoding and decoding. Each enclosing container adds its path segment, and `toCodecError`
 * converts it to a {@link CodecError}. It does not extend `Error`, because capturing a stack trace is slow.
 */
export class Fault {
  declare readonly code: CodecErrorCode;
  declare readonly detail: string;
  /** The location of the error in the value, as segments such as `.name` or `[0]`, innermost first. */
  readonly path: string[] = [];
  declare cause: unknown;
  declare needsText: boolean | undefined;

  constructor(code: CodecErrorCode, detail: string) {
    this.code = code;
    this.detail = detail;
    Object.defineProperty(this, brand, { value: true });
  }
}

function isFault(error: unknown): error is Fault {
  return typeof error === "object" && error !== null && brand in error;
}

/** Aborts encoding or decoding by throwing a {@link Fault}, which callers later convert to a `CodecError`. */
export function fail(code: CodecErrorCode, detail: string): never {
  // oxlint-disable-next-line typescript/only-throw-error -- becomes a CodecError at the top; see above
  throw new Fault(code, detail);
}

/** Throws "expected `what`, got `value`". The code is `missing` if `value` is `undefined`. */
export function expected(what: string, value: unknown, code: CodecErrorCode = "type"): never {
  const fault = new Fault(value === undefined ? "missing" : code, `expected ${what}, got ${describeValue(value)}`);
  fault.needsText = what === "string" && typeof value === "object" && value !== null && !Array.isArray(value);
  // oxlint-disable-next-line typescript/only-throw-error -- as in `fail`
  throw fault;
}

/** Like {@link expected}, for a numeric type: the code is `range` if `value` is numeric, and `type` otherwise. */
export function expectedNumber(what: string, value: unknown): never {
  expected(what, value, typeof value === "number" || typeof value === "bigint" ? "range" : "type");
}

/** Throws a `truncated` fault: the input ends too early. */
export function failTruncated(): never {
  fail("truncated", "unexpected end of input");
}

/** Adds a segment to an error's path, and returns the error for rethrowing. */
export function withSegment(error: unknown, segment: string): unknown {
  const fault = isFault(error) ? error : toFault(error);
  fault.path.push(segment);
  return fault;
}

/** Converts anything thrown during encoding or decoding to the public {@link CodecError}. */
export function toCodecError(error: unknown, offset?: number): CodecError {
  const { code, detail, path, cause, needsText } = isFault(error) ? error : toFault(error);
  const where = `$${path.reverse().join("")}`;
  const converted = new CodecError(code, detail, where, offset, cause === undefined ? undefined : { cause });
  return Object.defineProperty(converted, "needsText", { value: needsText });
}

/** Converts a nested codec's error, a stack overflow, or an exception from a getter to a fault. */
function toFault(error: unknown): Fault {
  if (isCodecError(error)) {
    const fault = new Fault(error.code, error.detail);
    fault.path.push(error.path.slice(1));
    fault.cause = error.cause;
    fault.needsText = error.needsText;
    return fault;
  }
  if (error instanceof RangeError && /call stack/i.test(error.message)) {
    return new Fault("depth", "nested deeper than the stack allows");
  }
  const fault = new Fault("getter", "a property getter threw during encoding");
  fault.cause = error;
  return fault;
}

/** Throws unless the bitmap bits (`head`) that would hold an absent or `null` field's value are all zero. */
export function checkAbsent(head: number): void {
  if (head !== 0) fail("malformed", "malformed message: an absent or null field has its value bits set");
}

/** Runs `work`, and converts what it throws with {@link toCodecError}. */
export function withCodecError<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw toCodecError(error);
  }
}
