import { encodeWhole } from "@pipit/connection/internal";
import { binary } from "../protocol/protocol.ts";
import { describeUnsupported, type Unsupported } from "../protocol/unsupported.ts";
import { applicationErrorFormat } from "./application-error.ts";

/** Returns an error response that a client with an unsupported protocol can read. `first` is what that client sent. */
export function rejectUnsupported(name: Unsupported, first: Uint8Array): Uint8Array {
  const message = describeUnsupported(name);
  const ascii = (text: string): number[] => Array.from(new TextEncoder().encode(text));
  const framed = (bytes: readonly number[]): number[] => [0, 0, bytes.length >> 8, bytes.length & 255, ...bytes];
  const asSent = (bytes: readonly number[]): Uint8Array => Uint8Array.from(first[0] === 0 ? framed(bytes) : bytes);
  // A binary message of type EXCEPTION, without a name or sequence id.
  const head = [0x80, 1, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0];
  const exception = [...head, ...encodeWhole(applicationErrorFormat(binary), { message })];
  switch (name) {
    case "JSON protocol":
      return asSent(ascii(`[1,"",3,0,{"1":{"str":"${message}"}}]`));
    case "header transport":
      // Magic number, no flags, the client's sequence id, and one word of headers that selects the binary protocol.
      return asSent([0x0f, 0xff, 0, 0, ...first.subarray(8, 12), 0, 1, 0, 0, 0, 0, ...exception]);
    case "zlib transport":
      // One stored block (RFC 1951, section 3.2.4), of fewer than 256 bytes.
      return asSent([0x78, 1, 0, exception.length, 0, 255 - exception.length, 255, ...exception]);
    default:
      // The SASL status BAD.
      return Uint8Array.from([3, ...framed(ascii(message))]);
  }
}
