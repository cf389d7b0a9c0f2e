import { addHost, ownAddress } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { gossipRegistry } from "pipit";
import { Caller } from "./caller.ts";
import { DocumentedProgram } from "./documented-program.ts";

const timeout = 120_000;
const run = promisify(execFile);
/** Where this user's systemd has its sockets and units. */
const runtimeFolder = "/run/systemd-of-test";
/** Stands for `/opt/quotes`. The unit has a `/tmp` of its own. */
const folder = "/run/quotes";
const environment = {
  ...process.env,
  XDG_RUNTIME_DIR: runtimeFolder,
  XDG_CONFIG_HOME: `${runtimeFolder}/config`,
  NODE_TEST_CONTEXT: undefined, // what others print is no test result
};

/** As the first process of its machine it would refuse to serve a user. */
const systemdAsChild = "/lib/systemd/systemd --user; exit";

const program = new DocumentedProgram("Machines with systemd");
const children: ChildProcess[] = [];
after(() => {
  for (const child of children) child.kill("SIGKILL");
  program.close();
});

test("the documented unit serves, comes back after a crash, and is restarted without a failed call", {
  timeout,
}, async ({ signal }) => {
  const { files } = program;
  await program.bundle("server.js", join(folder, "server.js"));
  const key = randomBytes(32);
  const settingsText = (files.get("quotes.env") as string).replace(/<.*>/, key.toString("base64"));
  writeFileSync(join(folder, "quotes.env"), settingsText);
  const unit = (files.get("quotes.service") as string)
    .replaceAll("/opt/quotes", folder)
    .replaceAll("/usr/bin/node", process.execPath);
  const units = `${environment.XDG_CONFIG_HOME}/systemd/user`;
  for (const needed of [units, "/run/systemd/system"]) mkdirSync(needed, { recursive: true });
  writeFileSync(join(units, "quotes.service"), unit);

  // One machine has systemd; the other one runs the same program with the same settings.
  const [one, two] = [addHost("one", "10.2.0.1"), addHost("two", "10.2.0.2")];
  const settings = Object.fromEntries(
    settingsText
      .trim()
      .split("\n")
      .map((line) => line.split(/=(.*)/s) as [string, string]),
  );
  start([...two, process.execPath, join(folder, "server.js")], { ...settings, HOST: "10.2.0.2" });
  const systemctl = await startSystemd(one, signal);
  await systemctl("enable", "--now", "quotes");

  const seeds = settings["SEEDS"]?.split(" ");
  const registry = gossipRegistry({ host: ownAddress, seeds, keys: [key], member: false });
  const untilServedBy = async (count: number): Promise<void> => {
    for await (const { instances } of registry.watch("example.Quotes")) {
      if (instances.filter(({ state }) => state === "up").length === count) return;
    }
  };
  await untilServedBy(2);
  const caller = new Caller(registry);
  await sleep(1_000);
  await systemctl("restart", "quotes");
  await untilServedBy(2);
  await sleep(1_000);

  const { failed, firstError } = await caller.stop();
  assert.equal(failed, 0, firstError);

  await systemctl("kill", "--signal=SIGKILL", "quotes");
  await sleep(500);
  while ((await systemctl("is-active", "quotes").catch(() => "")) !== "active\n")
    await sleep(100, undefined, { signal });
  await systemctl("stop", "quotes");
});

function start(
  [command, ...args]: readonly [string, ...string[]],
  variables: Readonly<Record<string, string>>,
): ChildProcess {
  const child = spawn(command, args, { env: { ...environment, ...variables }, stdio: ["ignore", "ignore", "inherit"] });
  children.push(child);
  return child;
}

/** Starts systemd on a host, and returns the function that runs `systemctl` there. */
async function startSystemd(host: readonly [string, ...string[]], signal: AbortSignal) {
  const { pid } = start(
    [...host, "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", systemdAsChild],
    {},
  );
  // From outside these namespaces, systemd cannot see the caller's process id, and sometimes hangs up.
  const namespaces = [`--pid=/proc/${pid}/ns/pid_for_children`, `--mount=/proc/${pid}/ns/mnt`];
  while (!existsSync(`${runtimeFolder}/systemd/private`)) await sleep(100, undefined, { signal });
  return async (...args: readonly string[]): Promise<string> =>
    (await run("nsenter", [...namespaces, "systemctl", "--user", ...args], { env: environment, signal })).stdout;
}
