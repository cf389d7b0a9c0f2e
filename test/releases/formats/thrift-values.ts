import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { run } from "../../../tooling/run.ts";
import type { Format } from "../fixtures.ts";
import type { ThriftCommand } from "../programs/thrift-values.ts";
import type { Releases } from "../releases.ts";
import type { Release } from "../sources.ts";

const user = "struct User { 1: uuid id, 2: list<uuid> ids, 3: map<uuid, uuid> byId }";
const idlFiles = {
  "own.thrift": `typedef string uuid ${user}`,
  "built-in.thrift": user,
  "audit.thrift": 'include "old/bank.thrift" struct Audit {}',
  "bank.thrift": "struct Payment { 1: i32 account, 2: i32 amount }",
  "old/bank.thrift": "struct Payment { 1: i32 amount, 2: i32 account }",
};

export const thriftProtocols = ["binary", "compact"] as const;
export const id = "123e4567-e89b-12d3-a456-426614174000";
const byId = { [id]: id };
export const users = { id: { id }, ids: { ids: [id] }, byId: { byId }, all: { id, ids: [id], byId } };
export const payment = { account: 7, amount: 100 };

/** The source of a generated module, and the values that it encoded, in hexadecimal, by protocol and name. */
type Encoded<Name extends string> = Record<"module" | `${ThriftCommand["protocol"]} ${Name}`, string>;

/** Generates a module with a release's command, and returns its source. */
export async function generate(releases: Releases, release: Release, ...inputs: (keyof typeof idlFiles)[]) {
  const cwd = releases.folder(release);
  for (const [path, text] of Object.entries(idlFiles)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  const out = `${inputs.join("-").replaceAll("/", "-")}.ts`;
  const { ok, output } = await run("node", [releases.command(release), "generate", ...inputs, "--out", out], { cwd });
  assert.ok(ok, output);
  return readFileSync(join(cwd, out), "utf8");
}

let moduleCount = 0;

/** Builds a generated module for a release, and returns its URL. */
export async function addModule(releases: Releases, release: Release, source: string): Promise<string> {
  const path = join(releases.folder(release), `module-${++moduleCount}`);
  writeFileSync(`${path}.ts`, source);
  await releases.add(release, [`${path}.ts`]);
  return pathToFileURL(`${path}.js`).href;
}

function writerOf<Name extends string>(
  inputs: (keyof typeof idlFiles)[],
  struct: string,
  values: Record<Name, object>,
): Format<Encoded<Name>>["write"] {
  return async (releases, release) => {
    const source = await generate(releases, release, ...inputs);
    const module = await addModule(releases, release, source);
    const program = await releases.start(release, "thrift-values");
    const data: Record<string, string> = { module: source };
    for (const protocol of thriftProtocols) {
      for (const [name, value] of Object.entries(values)) {
        const hex = await program.request({ module, struct, protocol, value });
        assert.ok(typeof hex === "string", JSON.stringify(hex));
        data[`${protocol} ${name}`] = hex;
      }
    }
    return data as Encoded<Name>;
  };
}

/** Ids under `typedef string uuid`. */
export const thriftUuids: Format<Encoded<keyof typeof users>> = {
  name: "thrift-uuids",
  since: "1.10",
  write: writerOf(["own.thrift"], "User", users),
};

/** A struct that was encoded by the declaration in another file of the same name. */
export const thriftHiddenStructs: Format<Encoded<"payment">> = {
  name: "thrift-hidden-structs",
  since: "1.10",
  until: "1.10",
  write: writerOf(["audit.thrift", "bank.thrift"], "Payment", { payment }),
};
