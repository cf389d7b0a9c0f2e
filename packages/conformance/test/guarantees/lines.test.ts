// The laws over the example of docs/wires.md, less what it says that it cannot promise.
import { holdsOver } from "../support/suite.ts";
import { lines } from "../protocols/line-wire.ts";
import { laws } from "./all.ts";

holdsOver(
  {
    transport: lines,
    cannot: [
      "streams",
      "one-way",
      "metadata",
      "deadlines",
      "declared errors",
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
