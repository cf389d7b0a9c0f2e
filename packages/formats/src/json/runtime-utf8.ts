// `#utf8` under the `pipit-json-only` import condition.
import { fail } from "@pipit/codec/internal";

declare const TextDecoder: new (label: "utf-8", options: { fatal: boolean }) => { decode(bytes: Uint8Array): string };

/** Decodes JSON text with the runtime's decoder, which spares a page the binary codec's own. Throws if it is invalid. */
export function readUtf8(bytes: Uint8Array, start: number, end: number): string {
  const decode = (fatal: boolean): string => new TextDecoder("utf-8", { fatal }).decode(bytes.subarray(start, end));
  // Some polyfills lack the option `fatal`, so it is used only for text that may be invalid.
  const text = decode(false);
  try {
    return text.includes("\ufffd") ? decode(true) : text;
  } catch {
    return fail("text", "expected UTF-8");
  }
}
