import { expected } from "../bytes/fault.ts";
import { countHeavyValue } from "../bytes/heavy-values.ts";
import { type LeafSpec, leaf } from "../engine/leaf.ts";
import { wideCharacter } from "../bytes/text-encodings.ts";
import type { CodecFor } from "../engine/types.ts";
import { readUuid, writeUuid } from "./uuid.ts";
import { copyBytes, isBytes } from "../engine/values.ts";
import { appendBytes } from "../bytes/writer.ts";

/** An encoder that writes nothing, for types such as `bool` whose value is entirely in their container's bitmap. */
const writeNoBody = (): void => {};

const boolSpec: LeafSpec = {
  minBytes: 0,
  maxBytes: 0,
  headBits: 1,
  headOf(_out, value) {
    if (value !== true && value !== false) expected("bool", value);
    return value ? 1 : 0;
  },
  encode: writeNoBody,
  decode: (_from, head) => head === 1,
  genHead(g, v) {
    g.line(`if(${v}!==true&&${v}!==false)bad();`);
    return `(${v}?1:0)`;
  },
  genEncode: writeNoBody,
  genDecode: (_g, head) => `(${head}===1)`,
};

const stringSpec: LeafSpec = {
  minBytes: 1,
  maxBytes: 5,
  encode(out, value) {
    if (typeof value !== "string") expected("string", value);
    out.string(value);
  },
  decode: (from) => from.string(),
  // `encoderSource` in compile.ts explains the modes in `M`, and code-units.ts how the string is read.
  genEncode(g, v) {
    const n = g.newName();
    const mark = `M[${g.stringCount++}]`;
    // Joining copies a string on the heap, in a broadcast once for each subscriber. So one of 1 to 32 KiB stays apart.
    // After a longer one, the next string could double the output buffer.
    const keepApart = `if(${n}>2047&&${n}<65536){F(${g.textName});${g.textName}=F(${v});}else `;
    g.line(`if(typeof ${v}!=="string")bad();let ${n}=${g.isSaved ? v : `(""+${v})`}.length<<1;
if(${mark}&&(${g.stringCall(v, "charCodeAt", "0")}>255?${mark}|=1:${mark}>1&&${g.external(wideCharacter)}.test(${v})&&(${mark}=4)))\
{(X||=[]).push(${v});${n}|=1;}else ${g.isSaved ? "" : keepApart}${g.textName}+=${v};
${g.writeVarint(n)}`);
  },
  genDecode: (g) => g.bind(`S(${g.readVarint()})`),
};

const bytesSpec: LeafSpec = {
  minBytes: 1,
  maxBytes: 5,
  encode(out, value) {
    if (!isBytes(value)) expected("bytes", value);
    countHeavyValue();
    out.varint(value.length);
    appendBytes(out.writer, value);
  },
  decode(from) {
    const size = from.varint();
    const start = from.skip(size);
    countHeavyValue();
    return from.views ? from.bytes.subarray(start, start + size) : copyBytes(from.bytes, start, size);
  },
  genEncode(g, v) {
    g.line(`if(!${g.external(isBytes)}(${v}))bad();${g.external(countHeavyValue)}();`);
    const n = g.newName();
    g.line(`const ${n}=${v}.length;${g.writeVarint(n)}`);
    g.reserve(n);
    g.line(`B.set(${v},p);p+=${n};`);
  },
  genDecode(g) {
    const n = g.readVarint();
    const x = g.newName();
    // Negated because a length read past the end of the input is `undefined`, for which `>` is false.
    g.line(`if(!(${n}<=E-p))bad();${g.external(countHeavyValue)}();
const ${x}=views?B.subarray(p,p+${n}):${g.external(copyBytes)}(B,p,${n});p+=${n};`);
    return x;
  },
};

const uuidSpec: LeafSpec = {
  minBytes: 16,
  maxBytes: 16,
  sent: (value) => (typeof value === "string" ? value.toLowerCase() : value),
  encode(out, value) {
    if (typeof value !== "string") expected("uuid", value);
    out.writer.reserve(16);
    out.writer.pos = writeUuid(out.writer.bytes, out.writer.pos, value);
  },
  decode: (from) => readUuid(from.bytes, from.skip(16)),
  genEncode: (g, v) => g.line(`p=${g.external(writeUuid)}(B,p,${v});`),
  genDecode(g) {
    g.line("if(E-p<16)bad();");
    const x = g.bind(`${g.external(readUuid)}(B,p)`);
    g.line("p+=16;");
    return x;
  },
};

/** `true` or `false`. Takes one bit. */
export const bool: CodecFor<boolean> = /* @__PURE__ */ leaf("bool", boolSpec);
/** A string. A lone surrogate is decoded as U+FFFD, or rejected if it is in the key of a record or map. */
export const string: CodecFor<string> = /* @__PURE__ */ leaf("string", stringSpec);
/** Binary data. Decoded as a copy, or with the option `views` as a view of the message. */
export const bytes: CodecFor<Uint8Array> = /* @__PURE__ */ leaf("bytes", bytesSpec);
/** A UUID in its text form. Takes sixteen bytes. Upper-case digits are accepted, and decoded in lower case. */
export const uuid: CodecFor<string> = /* @__PURE__ */ leaf("uuid", uuidSpec);
