import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { tcp } from "@pipit/transport-tcp";
import { createServer } from "pipit";
import { freePort } from "../../../tooling/free-port.ts";
import { certificateFile } from "../../registry-drivers/peers/servers/certificates.ts";
import { pipit } from "./pipit.ts";

test("hints name flags, not options in code", async (t) => {
  const [cert, key] = ["server.pem", "server.key"].map((name) => readFileSync(certificateFile(name)));
  const server = createServer();
  t.after(() => server.close());
  const plain = `127.0.0.1:${(await server.listen()).port}`;
  const secure = `127.0.0.1:${(await server.listen({ transport: tcp({ tls: { cert, key } }) })).port}`;
  for (const [args, expected] of [
    [["health", secure], /speaks TLS; pass --tls/],
    [["status", `pipit://${secure}`], /speaks TLS; pass --tls/],
    [["health", secure, "--tls"], /pass --ca FILE/],
    [
      ["health", secure, "--ca", certificateFile("authority.pem"), "--server-name", "other"],
      /not other; --server-name sets the name/,
    ],
    [["health", plain, "--tls"], /connect without --tls/],
    [["health", `127.0.0.1:${await freePort()}`], /connection refused/],
    [["instances", "consul:agent.invalid:8500"], /PIPIT_REGISTRY_TOKEN.* --allow-plaintext/],
  ] as const) {
    const { errors } = await pipit([...args, "--timeout-ms", "60000"], "", { PIPIT_REGISTRY_TOKEN: "secret" });
    assert.match(errors, expected);
    assert.doesNotMatch(errors, /option|\(\{/i);
  }
});
