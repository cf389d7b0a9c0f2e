// The call guarantees over a protocol that uses only the stable interfaces, and not the connection layer.
import { holdsOver } from "../support/suite.ts";
import { lines } from "../protocols/line-wire.ts";
import { guarantees } from "./all.ts";

holdsOver(
  {
    transport: lines,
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
      "size limits",
      "method limits",
      "room",
    ],
  },
  guarantees,
);
