import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createClient } from "pipit";
import { grpc } from "pipit/grpc";
import { Bench } from "./bench.gen.ts";
import { makeProfiles, makeRecords } from "./records.ts";

/** Throws unless a server replies with the data of records.ts. The load generator cannot tell, because it decodes nothing. */
export async function verifyReplies(port: number, certificate: string | undefined): Promise<void> {
  const transport = grpc({ tls: certificate === undefined ? undefined : { ca: readFileSync(certificate) } });
  const client = createClient({ target: `127.0.0.1:${port}`, transport });
  try {
    const bench = client.service(Bench);
    const records = makeRecords().map(({ created, ...rest }) => ({
      ...rest,
      created: { ...created, seconds: BigInt(created.seconds) },
    }));
    const metadata = { "x-request-id": "1" };
    const query = { count: records.length };
    assert.deepEqual(await bench.list(query), { records });
    const streamed: unknown[] = [];
    for await (const record of bench.watch(query)) streamed.push(record);
    assert.deepEqual(streamed, records);
    const requests = makeProfiles()
      .slice(0, 16)
      .map((profile) => ({ profile: { ...profile, serial: BigInt(profile.serial) } }));
    assert.deepEqual(await Promise.all(requests.map((request) => bench.echoLater(request, { metadata }))), requests);
  } finally {
    await client.close();
  }
}
