import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../tooling/free-port.ts";
import { outputsOf, stepsOf, withoutVariableParts } from "../../../tooling/tutorial.ts";
import { root } from "../../../tooling/repository.ts";
import type { Shell } from "../../../tooling/shell.ts";
import { folderWithShop, scriptOf } from "./consumer.ts";

/** The gossip port in the docs. Tests use a free port, because this one may be in use. */
const writtenPort = "7946";

/** Follows the tutorial with a tarball of Pipit. */
export async function followTutorial(shell: Shell, tarball: string): Promise<void> {
  const parent = folderWithShop(tarball);
  const port = String(await freePort());
  const text = readFileSync(join(root, "docs/tutorial.md"), "utf8");
  const steps = stepsOf(text);
  const commands = steps.flatMap((step) => (step.kind === "command" ? [step.line.replaceAll(writtenPort, port)] : []));
  const [makeFolder = "", ...rest] = commands;
  assert.equal(makeFolder, "mkdir quotes && cd quotes");
  await shell.run(makeFolder, parent);
  const folder = join(parent, "quotes");
  for (const step of steps) if (step.kind === "file") writeFileSync(join(folder, step.name), step.text);

  const [init = "", setType = "", install = "", first = "", short = "", second = "", long = "", kill = ""] = rest;
  assert.equal(rest.length, 8);
  await shell.run(scriptOf([init, setType, install].join("\n")), folder);

  const one = shell.start(first, folder);
  await one.prints("one serves on port");
  const alone = await shell.run(short, folder);
  assert.match(alone, /unknown symbol; there are ACME, PIPIT/);
  assert.match(alone, /watched: 1252/);
  assert.match(alone, /answered by one: \d+; failed: 0\n$/);
  await one.prints(/price +ok .*\n/);
  const [serverLog] = outputsOf(text).map(withoutVariableParts);
  assert.equal(withoutVariableParts(one.output()).slice(0, serverLog?.length), serverLog);

  const two = shell.start(second, folder);
  await two.prints("two serves on port");
  const client = shell.start(long, folder);
  await client.prints("one: 5");
  await client.prints("two: 5");
  await shell.run(kill, folder);
  const soFar = /two: (\d+)(?![\s\S]*two:)/.exec(client.output())?.[1] ?? "0";
  await client.prints(`two: ${Number(soFar) + 20}`);
  await client.ended();
  assert.match(client.output(), /; failed: 0\n$/);
  assert.doesNotMatch(client.output(), /failed: [1-9]/);
}
