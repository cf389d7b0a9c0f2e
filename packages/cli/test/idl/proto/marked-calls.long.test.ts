// Each kind of caller calls one server whose `.proto` has marks.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { createClient, createServer, type PipitClient, RpcError } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { pipit } from "../../pipit.ts";
import { Tasks } from "./tasks.ts";

const contract = fileURLToPath(new URL("tasks.ts", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "pipit-marks-"));
const proto = join(folder, "tasks.proto");
const files = ["--idl", proto, "--contract", contract];

let received: unknown;
const server = createServer().handle(Tasks, {
  update(request) {
    received = structuredClone(request);
    return request;
  },
  count: () => null,
  remove(ids) {
    if (ids[0] === "locked") throw new RpcError("aborted", "Locked", { error: "locked", data: undefined });
    if (ids.length > 0) throw new RpcError("not_found", "Missing", { error: "missing", data: ids });
  },
  owner: () => ({ type: "guest" as const, email: "hidden@example.com" }),
  async *echo(items) {
    yield* items;
  },
});
let address: string;
let client: PipitClient;

before(async () => {
  assert.equal((await pipit(["export", contract, proto])).code, 0);
  const transport = [grpc({ proto, reflection: true }), http({ proto })];
  address = `127.0.0.1:${(await server.listen({ host: "127.0.0.1", transport })).port}`;
  client = createClient({ target: address, transport: grpc({ proto }) });
});

after(async () => {
  await client.close();
  await server.close();
  rmSync(folder, { recursive: true });
});

async function post(method: string, body: string): Promise<string> {
  const headers = { "content-type": "application/json" };
  return (await fetch(`http://${address}/app.Tasks/${method}`, { method: "POST", headers, body })).text();
}

async function call(method: string, ...args: string[]): Promise<string> {
  const { code, out, errors } = await pipit(["call", `grpc://${address}`, `Tasks/${method}`, ...args]);
  assert.equal(code, 0, errors);
  return out;
}

const at = "2030-01-31T12:00:00.123Z";
const zodShapes: readonly (readonly [json: string, value: object])[] = [
  ["{}", {}],
  ['{"title":null,"tags":[]}', { title: null, tags: [] }],
  ['{"task_id":"0","title":null}', { task_id: 0n, title: null }],
  [`{"title":"","dueAt":"${at}"}`, { title: "", dueAt: new Date(at) }],
];

test("plain JSON has the Zod shapes", async () => {
  for (const [json, value] of zodShapes) {
    assert.equal(await post("update", json), json);
    assert.deepEqual(received, value);
  }
  assert.equal(await post("count", ""), "null");
});

test("pipit call with --idl and --contract has the Zod shapes", async () => {
  for (const [json, value] of zodShapes) {
    assert.equal(await call("update", json, ...files), json);
    assert.deepEqual(received, value);
  }
  await call("update", JSON.stringify({ cost: 1e20 }), ...files);
  assert.deepEqual(received, { cost: 1e20 });
  assert.equal(await call("count", ...files), "null");
  assert.equal(await call("remove", "[]", ...files), "");
});

test("pipit call names the invalid field, and not a valid date before it", async () => {
  for (const [field, expected] of [
    ['"tags":[1]', /invalid_argument: \$\.tags\[0\]: expected string/],
    ['"task_id":"x"', /invalid_argument: \$\.task_id: expected i64/],
    ['"typo":1', /invalid_argument: \$ has no field "typo"\. Available fields: task_id, title/],
  ] as const) {
    const json = `{"dueAt":"${at}",${field}}`;
    const { code, errors } = await pipit(["call", `grpc://${address}`, "Tasks/update", json, ...files]);
    assert.equal(code, 1);
    assert.match(errors, expected);
  }
});

test("pipit call with --idl and --contract reads ProtoJSON only with --protojson, since null differs", async () => {
  const json = '{"taskId":"1","title":null}';
  received = undefined;
  const { code, errors } = await pipit(["call", `grpc://${address}`, "Tasks/update", json, ...files]);
  assert.equal(code, 1);
  assert.match(errors, /has no field "taskId"/);
  assert.equal(received, undefined);
  await call("update", json, ...files, "--protojson");
  assert.deepEqual(received, { task_id: 1n });
});

test("in ProtoJSON and with reflection, an empty wrapper clears a field, and null leaves it unchanged", async () => {
  const callers = [
    (json: string) => post("Update", json),
    (json: string) => call("Update", json),
    (json: string) => call("Update", json, "--protojson"),
    (json: string) => call("Update", json, "--idl", proto),
  ];
  const cases: readonly (readonly [request: string, value: object, reply?: string])[] = [
    ['{"title":null,"tags":null}', {}, "{}"],
    ['{"title":{}}', { title: null }],
    ['{"title":{"value":""},"tags":{"value":["a"]}}', { title: "", tags: ["a"] }],
  ];
  for (const send of callers) {
    for (const [request, value, reply = request] of cases) {
      assert.equal(await send(request), reply);
      assert.deepEqual(received, value);
    }
  }
});

test("streams and declared errors carry values that are not objects", async () => {
  const tasks = client.service(Tasks);
  const [sent, echoed]: [(string | null | undefined)[], unknown[]] = [["", null, undefined, "a"], []];
  for await (const item of tasks.echo(sent)) echoed.push(item);
  assert.deepEqual(echoed, sent);
  await assert.rejects(tasks.remove(["a"]), { error: "missing", data: ["a"] });
  await assert.rejects(tasks.remove(["locked"]), { code: "aborted", error: "locked" });
});

test("a reply of a union lacks the fields of its other cases", async () => {
  assert.equal(await post("Owner", "{}"), '{"type":"OWNER_RESPONSE_TYPE_GUEST"}');
});
