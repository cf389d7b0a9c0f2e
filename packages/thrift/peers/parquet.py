"""Writes a Parquet file with pyarrow to standard output."""

import datetime
import decimal
import sys

import pyarrow as pa
import pyarrow.parquet as pq

table = pa.table(
    {
        "id": pa.array([1, 2**62, None], pa.int64()),
        "name": ["Grün", "b", None],
        "price": [decimal.Decimal("1.50"), None, decimal.Decimal("-2.25")],
        "at": pa.array([datetime.datetime(2020, 1, 1)] * 3, pa.timestamp("ns", "UTC")),
        "tags": [[True], [], None],
    }
).replace_schema_metadata({"raw": b"\xff\x00"})
sink = pa.BufferOutputStream()
pq.write_table(
    table,
    sink,
    row_group_size=2,
    compression="zstd",
    use_dictionary=False,
    write_page_index=True,
    data_page_version="1.0",
)
sys.stdout.buffer.write(sink.getvalue())
