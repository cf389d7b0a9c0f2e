import assert from "node:assert/strict";
import { test } from "node:test";
import { readCommandLine } from "../src/shell/command-line.ts";
import { pipit } from "./pipit.ts";

test("a command refuses an option that it would ignore, and names the commands that take it", async () => {
  const cases = {
    "openapi --contract api.ts --out openapi.json --check": "--out is an option of generate, but not of openapi",
    "export api.ts api.proto --check": "--check is an option of generate, but not of export",
    "export api.ts api.json --against main": "--against is an option of check, but not of export",
    "import api.proto --out api.ts": "--out is an option of generate, but not of import",
    "describe 127.0.0.1:1 --int64 string": "--int64 is an option of generate, import, but not of describe",
    "stats 127.0.0.1:1 --watch": "--watch is an option of health, but not of stats",
    "check api.ts api.json --against main --strict": "Unknown option '--strict'",
  };
  for (const [line, message] of Object.entries(cases)) {
    const { code, errors } = await pipit(line.split(" "));
    assert.deepEqual([code, errors.split("\n")[0]], [2, message]);
  }
});

test("all commands that connect take the same connection options", () => {
  const shared = "--contract api.ts --metadata a=b --ca ca.pem --timeout-ms 5 --cluster shop -I protos".split(" ");
  const commands = "describe openapi health stats status offline online members instances generate import".split(" ");
  for (const name of commands) assert.equal(readCommandLine([name, "127.0.0.1:1", ...shared]).command.type, name);
});

test("help is printed whatever options come with it", async () => {
  for (const args of [
    ["help", "--watch"],
    ["openapi", "--check", "--help"],
  ])
    assert.equal((await pipit(args)).code, 0);
});
