// Reads the metadata of a Parquet file that pyarrow wrote, with the contracts that `pipit generate` makes of parquet.thrift.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { type Codec, Reader } from "@pipit/codec";
import { thriftCodec } from "@pipit/thrift";

interface Parquet {
  readonly FileMetaData: Codec<{
    numRows: bigint;
    schema: { name: string }[];
    rowGroups: { columns: { metaData: { codec: unknown; dataPageOffset: bigint; totalCompressedSize: bigint } }[] }[];
    keyValueMetadata: { key: string; value: string }[];
  }>;
  readonly PageHeader: Codec<{ compressedPageSize: number; dataPageHeader: { numValues: number } }>;
}

const file = execFileSync(process.env["PYTHON"] as string, [fileURLToPath(new URL("parquet.py", import.meta.url))]);
const footer = file.subarray(file.length - 8 - file.readUInt32LE(file.length - 8), -8);

// The older version has neither ZSTD nor logical types, column orders or page indexes.
for (const [version, variable, zstd] of [
  ["current", "PARQUET_MODULE", "zstd"],
  ["older", "OLDER_PARQUET_MODULE", 6],
] as const) {
  test(`the ${version} parquet.thrift reads a footer and a page header, and writes back the same bytes`, async () => {
    const { FileMetaData, PageHeader } = (await import(process.env[variable] as string)) as Parquet;
    const footers = thriftCodec(FileMetaData, { protocol: "compact" });
    // The codec is compiled after 20 messages.
    for (let i = 0; i < 25; i++) assert.deepEqual(Buffer.from(footers.encode(footers.decode(footer))), footer);
    const { numRows, schema, rowGroups, keyValueMetadata } = footers.decode(footer);
    assert.deepEqual([numRows, rowGroups.length], [3n, 2]);
    assert.deepEqual(
      schema.map(({ name }) => name),
      ["schema", "id", "name", "price", "at", "tags", "list", "element"],
    );
    const raw = keyValueMetadata.find(({ key }) => key === "raw")?.value ?? "";
    assert.deepEqual(Buffer.from(raw, "latin1"), Buffer.of(255, 0));

    const column = rowGroups[0]?.columns[1]?.metaData;
    assert.ok(column);
    assert.equal(column.codec, zstd);
    const start = Number(column.dataPageOffset);
    const reader = new Reader(file, start);
    const headers = thriftCodec(PageHeader, { protocol: "compact" });
    const header = headers.decodeFrom(reader);
    assert.equal(header.dataPageHeader.numValues, 2);
    assert.equal(reader.pos + header.compressedPageSize, start + Number(column.totalCompressedSize));
    assert.deepEqual(Buffer.from(headers.encode(header)), file.subarray(start, reader.pos));
  });
}
