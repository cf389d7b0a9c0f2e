import { HessianReader } from "../hessian/hessian-reader.ts";
import { type Frame, hessian2, serializationMask } from "./frames.ts";

/** The serialization id in which Dubbo 3.2 sends events and framework errors by default, also to Hessian2 peers. */
const fastjson2 = 23;

/** The encodings of fastjson2's JSONB strings, by type byte. Each is followed by a length. */
const encodings: Readonly<Record<number, string>> = {
  0x79: "latin1",
  0x7a: "utf-8",
  0x7c: "utf-16le",
  0x7d: "utf-16be",
};

/** Reads the body of an event or of an error response. Undefined if it is not a string, or cannot be read. */
export function readText({ flags, bytes, start, end }: Frame): string | undefined {
  const serialization = flags & serializationMask;
  try {
    if (serialization === hessian2) return new HessianReader(bytes, start, end).readText();
    // Dubbo puts a 4-byte length before each JSONB value.
    return serialization === fastjson2 ? readJsonbString(bytes.subarray(start + 4, end)) : undefined;
  } catch {
    return undefined;
  }
}

/** Whether the text of an error response is followed by `true`, with which Pipit marks a request that is too large. */
export function hasSizeLimitMark({ flags, bytes, start, end }: Frame): boolean {
  if ((flags & serializationMask) !== hessian2) return false;
  const body = new HessianReader(bytes, start, end);
  try {
    body.readText();
    return !body.isAtEnd && body.read() === true;
  } catch {
    return false;
  }
}

/** Explains that a frame is not in Hessian2. Undefined if it is. */
export function unsupportedSerialization({ flags }: Frame): string | undefined {
  const id = flags & serializationMask;
  if (id === hessian2) return undefined;
  return `Unsupported serialization ${id}${id === fastjson2 ? " (fastjson2)" : ""}: only hessian2 is supported`;
}

/** Reads a JSONB string that fills `value`, so that its length can be skipped. */
function readJsonbString(value: Uint8Array): string | undefined {
  const [type = 0, length = 0] = value;
  // A short ASCII string has its length in the type byte.
  if (type >= 0x49 && type < 0x79) return new TextDecoder("latin1").decode(value.subarray(1));
  const encoding = encodings[type];
  const lengthBytes = length < 0x30 ? 1 : length < 0x40 ? 2 : length < 0x48 ? 3 : 5;
  return encoding && new TextDecoder(encoding).decode(value.subarray(1 + lengthBytes));
}
