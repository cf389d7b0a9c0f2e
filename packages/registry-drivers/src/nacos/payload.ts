/*
 * Nacos's gRPC methods have a single message type, which wraps JSON:
 *
 *   message Payload { Metadata metadata = 2; google.protobuf.Any body = 3; }
 *   message Metadata { string type = 3; map<string, string> headers = 7; string clientIp = 8; }
 *
 * All fields are length-delimited, so the few lines below replace a Protobuf library.
 */

/** Size of gRPC's message prefix: a compression flag and a 32-bit length. */
export const prefixBytes = 5;

/** A request or response. */
export interface Payload {
  /** The name of its Java class, such as `InstanceRequest`. */
  readonly type: string;
  readonly body: object;
}

/** Encodes a payload as a gRPC message, with its prefix. */
export function encodePayload({ type, body }: Payload, clientIp: string, accessToken?: string): Buffer {
  const headers = accessToken === undefined ? [] : [field(7, field(1, "accessToken"), field(2, accessToken))];
  const metadata = field(2, field(3, type), ...headers, field(8, clientIp));
  const message = Buffer.concat([Buffer.alloc(prefixBytes), metadata, field(3, field(2, JSON.stringify(body)))]);
  message.writeUInt32BE(message.length - prefixBytes, 1);
  return message;
}

/** Decodes a gRPC message without its prefix. @throws Error if it is malformed */
export function decodePayload(message: Buffer): Payload {
  const body: unknown = JSON.parse(readField(readField(message, 3), 2).toString());
  if (typeof body !== "object" || body === null) throw new Error("Expected a JSON object in the message from Nacos");
  return { type: readField(readField(message, 2), 3).toString(), body };
}

function field(number: number, ...parts: readonly (Buffer | string)[]): Buffer {
  const value = Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
  const header = [(number << 3) | 2];
  let length = value.length;
  for (; length > 0x7f; length >>>= 7) header.push((length & 0x7f) | 0x80);
  return Buffer.concat([Buffer.from([...header, length]), value]);
}

/** Returns the value of a length-delimited field, which is empty if the field is absent. Skips other fields. */
function readField(message: Buffer, number: number): Buffer {
  let at = 0;
  const varint = (): number => {
    for (let value = 0, scale = 1; at < message.length && scale < 2 ** 64; scale *= 128) {
      const byte = message.readUInt8(at++);
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw malformed();
  };
  while (at < message.length) {
    const tag = varint();
    const wireType = tag % 8;
    if (wireType === 0) {
      varint();
      continue;
    }
    const length = wireType === 2 ? varint() : wireType === 1 ? 8 : wireType === 5 ? 4 : undefined;
    if (length === undefined || at + length > message.length) throw malformed();
    if (tag === ((number << 3) | 2)) return message.subarray(at, at + length);
    at += length;
  }
  return message.subarray(0, 0);
}

function malformed(): Error {
  return new Error("Malformed Protobuf message from Nacos");
}
