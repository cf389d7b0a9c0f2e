/** Reads zip archives, such as jars: https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT */
import { inflateRawSync } from "node:zlib";

/** The files of an archive, by path. Each function extracts its file, and throws if it is larger than `maxBytes`. */
export type ZipEntries = Map<string, (maxBytes: number) => Buffer>;

/** The value of a 32-bit size or offset whose real value is in the entry's zip64 extra field. */
const inZip64 = 0xffffffff;

/** Lists the files of a zip archive. Only the central directory has reliable sizes. @throws Error if it is corrupt */
export function readZip(zip: Buffer): ZipEntries {
  const end = zip.lastIndexOf("PK\x05\x06", -22, "latin1");
  if (end < 0) throw new Error("it is not a zip archive, or it is truncated");
  const isZip64 = end >= 76 && zip.readUInt32LE(end - 20) === 0x07064b50;
  const stop = isZip64 ? zip.lastIndexOf("PK\x06\x06", end - 76, "latin1") : end;
  const size = isZip64 ? Number(zip.readBigUInt64LE(stop + 40)) : zip.readUInt32LE(end + 12);
  // An executable jar starts with a launch script, which the offsets may not include.
  const shift = stop - size - (isZip64 ? Number(zip.readBigUInt64LE(stop + 48)) : zip.readUInt32LE(end + 16));
  const entries: ZipEntries = new Map();
  for (let pos = stop - size; pos < stop;) {
    const header = zip.subarray(pos, stop);
    if (pos < 0 || header.readUInt32LE(0) !== 0x02014b50) throw new Error("its central directory is corrupt");
    const nameEnd = 46 + header.readUInt16LE(28);
    const extraEnd = nameEnd + header.readUInt16LE(30);
    entries.set(header.toString("utf8", 46, nameEnd), (maxBytes) => {
      const [bytes, compressed, offset] = sizesOf(header, header.subarray(nameEnd, extraEnd));
      if (bytes > maxBytes) throw new Error(`it has more than ${maxBytes} bytes`);
      const local = shift + offset;
      const start = local + 30 + zip.readUInt16LE(local + 26) + zip.readUInt16LE(local + 28);
      const data = zip.subarray(start, start + compressed);
      const file = header.readUInt16LE(10) === 0 ? data : inflateRawSync(data, { maxOutputLength: bytes + 1 });
      if (file.length !== bytes) throw new Error("its size differs from the size in the central directory");
      return file;
    });
    pos += extraEnd + header.readUInt16LE(32);
  }
  return entries;
}

/** Reads an entry's size, compressed size and offset from its central directory header and its extra fields. */
function sizesOf(header: Buffer, extra: Buffer): [bytes: number, compressed: number, offset: number] {
  let pos = 0;
  while (pos + 4 <= extra.length && extra.readUInt16LE(pos) !== 1) pos += 4 + extra.readUInt16LE(pos + 2);
  pos -= 4;
  const at = (offset: number): number =>
    header.readUInt32LE(offset) === inZip64 ? Number(extra.readBigUInt64LE((pos += 8))) : header.readUInt32LE(offset);
  return [at(24), at(20), at(42)];
}
