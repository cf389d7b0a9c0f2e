// The call guarantees over the example of docs/spec/custom-protocols.md, except those that it documents as unsupported.
import { holdsOver } from "../support/suite.ts";
import { textProtocol } from "../protocols/text-protocol.ts";
import { guarantees } from "./all.ts";

holdsOver(
  {
    transport: textProtocol,
    cannot: [
      "streams",
      "one-way",
      "metadata",
      "error details",
      "deadlines",
      "declared errors",
      "keys",
      "once",
      "retries",
      "nested failures",
      "criticality",
      "keepalive",
      "go-away",
      "size marks",
      "method limits",
      "room",
    ],
  },
  guarantees,
);
