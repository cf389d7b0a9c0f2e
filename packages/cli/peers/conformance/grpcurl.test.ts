// `pipit call --protojson` and grpcurl read each other's output, and print the same JSON.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { canonical, echoServer } from "../../test/echo-server.ts";
import { pipit } from "../../test/pipit.ts";

test("pipit call takes what grpcurl prints, and prints what grpcurl prints", async () => {
  await using server = await echoServer();
  const grpcurl = async (message: string): Promise<string> => {
    const args = ["-plaintext", "-d", message, server.address, "echo.Echo/Copy"];
    return (await promisify(execFile)(process.env["GRPCURL"] as string, args)).stdout;
  };
  // grpcurl departs from the specification in one type: its FieldMask is an object.
  const { mask, ...rest } = canonical;
  const paths = { paths: ["record_id", "names"] };
  const theirs = await grpcurl(JSON.stringify({ ...rest, mask: paths }));
  const ours = await pipit(["call", server.address, "echo.Echo/Copy", "-", "--protojson"], theirs);
  assert.equal(ours.errors, "");
  assert.deepEqual(JSON.parse(ours.out), { ...JSON.parse(theirs), mask });
  assert.equal(await grpcurl(JSON.stringify({ ...JSON.parse(ours.out), mask: paths })), theirs);

  const plain = await pipit(["call", server.address, "echo.Echo/Copy", theirs]);
  assert.match(plain.out, /^\{"recordId":"18446744073709551615","hash":"7","state":"done"/);
  assert.deepEqual(server.received.at(-1), server.received[1]);
});
