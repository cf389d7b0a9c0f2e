// A method whose name is the same in the contract and in the `.proto` has one path for both dialects of JSON.
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, bool, createServer, i32, optional, record, service, string, struct, unary } from "pipit";
import { httpHandler } from "pipit/http";
import { parseProto } from "pipit/protobuf";

const proto = parseProto(`syntax = "proto3"; package t;
  message Line { int32 count = 1; }
  message Note { string text = 1; repeated Line lines = 2; map<string, string> labels = 3; bool done = 4; string old = 5; }
  service Notes { rpc get(Note) returns (Note); rpc Find(Note) returns (Note); }`);
const Note = struct({
  text: string,
  lines: array(struct({ count: i32 })),
  labels: record(string),
  done: optional(bool),
});
const Notes = service("t.Notes", { get: unary(Note, Note), find: unary(Note, Note) });

test("ProtoJSON has the zeros that the OpenAPI document requires, but only on a path of that document", async (t) => {
  const server = createServer({ identify: () => undefined, publicMethods: [Notes] }).handle(Notes, {
    get: (note) => note,
    find: (note) => note,
  });
  t.after(() => server.close());
  const handler = httpHandler(server, { proto });
  const echo = async (name: string, note: object): Promise<unknown> => {
    const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(note) };
    return (await handler.fetch(new Request(`http://localhost/t.Notes/${name}`, init))).json();
  };
  const empty = { text: "", lines: [], labels: {} };
  assert.deepEqual(await echo("get", empty), empty);
  const zeros = { ...empty, lines: [{ count: 0 }], done: false };
  assert.deepEqual(await echo("get", zeros), zeros);
  assert.deepEqual(await echo("Find", zeros), { lines: [{}], done: false });
});
