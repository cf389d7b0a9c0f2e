import assert from "node:assert/strict";
import { test } from "node:test";
import { certificateHost } from "./host-name.ts";

test("a host name is compared and asked for as certificates write it", () => {
  for (const [host, name] of [
    ["Orders.example", "orders.example"],
    ["orders.example.", "orders.example"],
    ["bücher.example", "xn--bcher-kva.example"],
    ["BÜCHER.example。", "xn--bcher-kva.example"],
    ["my_host", "my_host"],
    ["10.0.0.1", "10.0.0.1"],
    ["fe80::1%eth0", "fe80::1"],
    ["ü\0", ""],
    [".", ""],
    ["", ""],
  ] as const) {
    assert.equal(certificateHost(host), name);
  }
});
