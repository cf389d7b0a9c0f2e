import assert from "node:assert/strict";
import { test } from "node:test";
import { parseAddress, parseIpPort } from "./address.ts";

test("parseAddress takes an address as lists have it, and no blank for a host", () => {
  for (const text of ["seed:7946", " seed:7946", "seed:7946\r\n"]) {
    assert.deepEqual(parseAddress(text), { host: "seed", port: 7946 });
  }
  for (const text of ["", " ", ":7946", " :7946", "a b:7946"]) {
    assert.throws(() => parseAddress(text), /^TypeError: Cannot parse address/);
  }
});

test("parseIpPort accepts only an IP address with a port", () => {
  const table: [text: string, found: [host: string, port: number] | undefined][] = [
    ["127.0.0.1:80", ["127.0.0.1", 80]],
    ["[::1]:65535", ["::1", 65_535]],
    ["::1:80", ["::1", 80]],
    ["", undefined],
    [":80", undefined],
    ["127.0.0.1", undefined],
    ["127.0.0.1:", undefined],
    ["127.0.0.1:0", undefined],
    ["127.0.0.1:65536", undefined],
    ["127.0.0.1:1.5", undefined],
    ["127.0.0.1:x", undefined],
    ["localhost:80", undefined],
    ["[::1:80", undefined],
    ["[127.0.0.1]80", undefined],
    ["unix:/run/a.sock", undefined],
  ];
  for (const [text, found] of table) {
    const { host, port } = parseIpPort(text) ?? {};
    assert.deepEqual(found === undefined ? host : [host, port], found, text);
  }
});

test("the error for an address with a password does not show it", () => {
  for (const text of ["ann:sesame@host:1", "http://ann:ses@me@host:1"]) {
    assert.throws(() => parseAddress(text), /Cannot parse address "…@host:1"/);
  }
});
