// The laws over Thrift, less what it cannot promise: packages/thrift/README.md names the same.
import { createThriftTransport } from "@pipit/thrift/wire";
import { laws } from "../laws/all.ts";
import { holdsOver } from "../support/law-suite.ts";
import { thriftFormats } from "../support/thrift-formats.ts";

holdsOver(
  {
    transport: (streams) => createThriftTransport(streams, thriftFormats),
    cannot: [
      "streams",
      "metadata",
      "deadlines",
      "cancels",
      "keys",
      "once",
      "retries",
      "criticality",
      "keepalive",
      "go-away",
      "room",
    ],
  },
  laws,
);
