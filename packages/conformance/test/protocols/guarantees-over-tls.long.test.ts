import { readFileSync } from "node:fs";
import { tcpStreams } from "@pipit/transport-tcp";
import { holdsEverywhere } from "../support/suite.ts";
import { realWorld } from "../support/world.ts";
import { settlementGuarantee } from "../guarantees/1-settlement.ts";
import { drainGuarantee } from "../guarantees/7-drain.ts";
import { strictGuarantee } from "../guarantees/strict.ts";

// To test another transport with the suites of the guarantees, only its byte streams are needed.
const pem = (name: string): Buffer =>
  readFileSync(new URL(`../../../transport-tcp/test/certificates/${name}.pem`, import.meta.url));
const key = readFileSync(new URL("../../../transport-tcp/test/certificates/server.key", import.meta.url));
const overTls = {
  tls: () =>
    realWorld(tcpStreams({ tls: { cert: pem("server"), key } }), tcpStreams({ tls: { ca: pem("authority") } })),
};

for (const guarantee of [settlementGuarantee, drainGuarantee, strictGuarantee]) holdsEverywhere(guarantee, overTls);
