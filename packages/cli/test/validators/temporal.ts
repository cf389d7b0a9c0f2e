/// <reference lib="esnext.temporal" />
/** The tests of the commands with a message that has all Temporal classes, for any library of schemas. */
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { createServer, type Service } from "pipit";
import { grpc } from "pipit/grpc";
import { importModule } from "../../src/contracts/import-module.ts";
import { pipit } from "../pipit.ts";
import { git, writeIn } from "../project.ts";
import { outputOf, requestSchemaIn, serveEcho } from "./echo.ts";

/** A text of each class, by its name. */
const texts = {
  Instant: "1969-12-31T23:59:58.123456789Z",
  ZonedDateTime: "2030-01-31T12:00:00+01:00[Europe/Berlin]",
  PlainDateTime: "2030-01-31T12:00:00",
  PlainDate: "2030-01-31",
  PlainTime: "12:30:00",
  PlainYearMonth: "2030-01",
  PlainMonthDay: "01-31",
  Duration: "-P1M2DT0.25S",
};
const names = Object.keys(texts);

/** The source code with which a library declares a message. */
export interface Library {
  readonly name: string;
  readonly imports: string;
  readonly object: (fields: string) => string;
  readonly instance: (className: string) => string;
  readonly text: string;
}

/** Creates a folder whose modules can import `pipit`. */
export function projectFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "pipit-temporal-"));
  t.after(() => rmSync(folder, { recursive: true }));
  writeIn(folder, "package.json", '{ "type": "module" }');
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(fileURLToPath(new URL("../../../pipit", import.meta.url)), join(folder, "node_modules/pipit"));
  return folder;
}

/** Writes a module with the contract `Echo`. The field of each class is named like it, in lower case. */
export function writeContract(folder: string, name: string, library: Library, changed: Record<string, string> = {}) {
  const fields = names.map((one) => `${one.toLowerCase()}: ${changed[one] ?? library.instance(`Temporal.${one}`)}`);
  const source = `import { service, unary } from "pipit"; ${library.imports}
    export const Times = ${library.object(`{ ${fields.join()} }`)};
    export const Echo = service("test.Echo", { take: unary(Times, Times) });`;
  return writeIn(folder, name, source);
}

function classesIn(message: unknown): unknown[] {
  return names.map((name) => (message as Record<string, object>)[name.toLowerCase()]?.constructor.name);
}

/** Declares the tests. */
export function testTemporalCommands(library: Library): void {
  const json = JSON.stringify(
    Object.fromEntries(Object.entries(texts).map(([key, text]) => [key.toLowerCase(), text])),
  );
  const load = async (path: string) => (await importModule(path)) as { Times: unknown; Echo: Service };

  test(`template, call, describe and openapi know each Temporal class [${library.name}]`, async (t) => {
    const { Times } = await load(writeContract(projectFolder(t), "echo.ts", library));
    const { addresses, received } = await serveEcho(t, Times);
    for (const address of addresses) {
      await outputOf("call", address, "Echo/take", await outputOf("template", address, "Echo/take"));
      await outputOf("call", address, "Echo/take", json);
      assert.deepEqual(received.map(classesIn), [names, names]);
      assert.deepEqual(JSON.parse(JSON.stringify(received.splice(0)[1])), JSON.parse(json));
    }
    const described = await outputOf("describe", addresses[0]);
    for (const name of names) assert.match(described, new RegExp(`${name.toLowerCase()}: .*Temporal\\.${name}\\b`));
    const { properties } = requestSchemaIn(await outputOf("openapi", addresses[0]));
    const formats = { Instant: "date-time", PlainDate: "date", Duration: "duration" } as Record<string, string>;
    for (const name of names) {
      const { type, format } = properties[name.toLowerCase()] as Record<string, unknown>;
      assert.deepEqual({ name, type, format }, { name, type: "string", format: formats[name] });
    }
  });

  test(`a snapshot has each Temporal class, and a change of the class breaks calls [${library.name}]`, async (t) => {
    const folder = projectFolder(t);
    const [contract, snapshot] = [writeContract(folder, "echo.ts", library), join(folder, "api.json")];
    assert.equal((await pipit(["export", contract, snapshot])).code, 0);
    for (const name of names) assert.ok(readFileSync(snapshot, "utf8").includes(`"Temporal.${name}"`), name);
    assert.equal((await pipit(["check", contract, snapshot])).code, 0);
    for (const command of ["init", "add api.json", "commit -m snapshot"]) git(folder, ...command.split(" "));
    for (const [i, PlainDate] of [library.instance("Temporal.PlainTime"), library.text].entries()) {
      const changed = writeContract(folder, `changed${i}.ts`, library, { PlainDate });
      await pipit(["export", changed, snapshot]);
      const { code, out, errors } = await pipit(["check", changed, snapshot, "--against", "HEAD"]);
      assert.equal(code, 1, out + errors);
      assert.match(out + errors, /plaindate.*Temporal\.PlainDate|plaindate.*any string/);
    }
  });

  test(`an exported .proto carries each Temporal class [${library.name}]`, async (t) => {
    const folder = projectFolder(t);
    const [contract, proto] = [writeContract(folder, "echo.ts", library), join(folder, "echo.proto")];
    const exported = await pipit(["export", contract, proto]);
    assert.equal(exported.code, 0, exported.errors);
    for (const name of names) {
      const type = name === "Instant" ? "google.protobuf.Timestamp" : "string";
      assert.ok(readFileSync(proto, "utf8").includes(`${type} ${name.toLowerCase()} = `), name);
    }
    assert.equal((await pipit(["check", contract, proto])).code, 0);
    const received: unknown[] = [];
    const take = (request: unknown): unknown => (received.push(request), request);
    await using server = createServer().handle((await load(contract)).Echo, { take } as never);
    const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) });
    for (const options of [[], ["--contract", contract]]) {
      const reply = await outputOf("call", `127.0.0.1:${port}`, "Echo/take", json, "--idl", proto, ...options);
      assert.deepEqual(JSON.parse(reply), JSON.parse(json));
    }
    assert.deepEqual(received.map(classesIn), [names, names]);
  });
}
