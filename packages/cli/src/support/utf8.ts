/**
 * Decodes a file or other input, without its byte order mark.
 *
 * @param name names the input in the error
 * @throws Error if the bytes are not UTF-8
 */
export function decodeUtf8(bytes: Uint8Array, name: string): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch (error) {
    throw new Error(`${name} is not valid UTF-8. Save the file as UTF-8`, { cause: error });
  }
}
