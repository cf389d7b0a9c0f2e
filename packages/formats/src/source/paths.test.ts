import assert from "node:assert/strict";
import { posix } from "node:path";
import { test } from "node:test";
import { foldersAbove, joinPath } from "./paths.ts";

test("paths are joined as node:path joins them", () => {
  for (const folder of ["", "api/", "../api/v1/", "/srv/api/v1/"]) {
    for (const path of ["a.proto", "./a.proto", "../a.proto", "../../b/./a.proto", "b/../a.proto"]) {
      assert.equal(joinPath(folder, path), posix.join(folder, path));
    }
  }
});

test("a backslash separates folders too", () => {
  assert.equal(joinPath("C:\\api\\v1\\", "..\\a.thrift"), "C:/api/a.thrift");
});

test("the search for imports ends at the root, or goes on above the current folder", () => {
  assert.deepEqual([...foldersAbove("/srv/api/")], ["/srv/api/", "/srv/", "/"]);
  assert.deepEqual([...foldersAbove("api/v1/")].slice(0, 5), ["api/v1/", "api/", "", "../", "../../"]);
});
