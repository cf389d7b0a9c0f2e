import assert from "node:assert/strict";
import fs from "node:fs";
import net from "node:net";
import { test } from "node:test";
import { checkPipeName, checkSocketDirectory, checkSocketPath, removeStaleSocket } from "./unix-socket.ts";

test("a path may fill sun_path, counted in bytes, and has no NUL byte", () => {
  const longest = `ü${"x".repeat(process.platform === "darwin" ? 101 : 105)}`;
  checkSocketPath(longest);
  assert.throws(() => checkSocketPath(`${longest}x`), { code: "invalid_argument", message: /but the limit is/u });
  assert.throws(() => checkSocketPath("a\0b"), { code: "invalid_argument", message: /"unix:a\\u0000b".*NUL byte/u });
});

test("a named pipe may be written with either kind of slash", () => {
  for (const path of ["//./pipe/orders", "\\\\?\\PIPE\\orders"]) checkPipeName(path);
  for (const path of ["C:\\orders.sock", "//./pipe/", "/./pipe/orders"])
    assert.throws(() => checkPipeName(path), { code: "invalid_argument" });
});

test("a path without a directory is in the working directory", async () => {
  for (const path of ["a.sock", "/a.sock"]) await assert.doesNotReject(checkSocketDirectory(path));
});

test("a socket file is removed only if it refuses connections, and has not been replaced meanwhile", async (t) => {
  const unlink = t.mock.method(fs.promises, "unlink", async () => undefined);
  let inodes: (number | undefined)[] = [];
  t.mock.method(fs.promises, "lstat", async () => {
    const ino = inodes.shift() ?? assert.fail("No such file");
    return { ino, isSocket: () => true };
  });
  let probe = new net.Socket();
  let code: string | undefined;
  t.mock.method(net, "connect", () => {
    probe = new net.Socket();
    queueMicrotask(() => (code === undefined ? probe.emit("connect") : probe.emit("error", { code })));
    return probe;
  });
  for (const [files, answer, isFree, removals] of [
    [[1, 1], "ECONNREFUSED", true, 1],
    [[], "ECONNREFUSED", true, 0],
    [[1], "ECONNREFUSED", true, 0],
    [[1, 2], "ECONNREFUSED", false, 0],
    [[1, 1], "EAGAIN", false, 0],
    [[1, 1], undefined, false, 0],
  ] as const) {
    [inodes, code] = [[...files], answer];
    unlink.mock.resetCalls();
    assert.deepEqual([await removeStaleSocket("a.sock"), unlink.mock.callCount()], [isFree, removals]);
  }
  assert.ok(probe.destroyed, "The connection to the live server is closed");
});
