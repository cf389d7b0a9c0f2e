import { addHost, ownAddress } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { parseEnv, promisify } from "node:util";
import { gossipRegistry } from "pipit";
import { Caller } from "./caller.ts";
import { DocumentedProgram } from "./documented-program.ts";

const timeout = 120_000;
const run = promisify(execFile);
/** Where this user's systemd has its sockets and units. */
const runtimeFolder = "/run/systemd-of-test";
/** Stands for `/opt/shop`. */
const folder = "/run/shop";
const environment = {
  ...process.env,
  XDG_RUNTIME_DIR: runtimeFolder,
  XDG_CONFIG_HOME: `${runtimeFolder}/config`,
  NODE_TEST_CONTEXT: undefined, // what others print is no test result
};

/** As the first process of its machine it would refuse to serve a user. */
const systemdAsChild = "/lib/systemd/systemd --user; exit";

const program = new DocumentedProgram("docs/systemd-and-pm2.md", "Machines with systemd");
const children: ChildProcess[] = [];
after(() => {
  for (const child of children) child.kill("SIGKILL");
  program.close();
});

test("the documented unit serves, comes back after a crash, and is restarted without a failed call", {
  timeout,
}, async (t) => {
  const { signal } = t;
  const { files } = program;
  await program.bundle("server.ts", join(folder, "server.ts"));
  cpSync(join(program.folder, "secrets"), join(folder, "secrets"), { recursive: true });
  const key = randomBytes(32);
  const settingsText = (files.get(".env") as string).replace(/<.*>/, key.toString("base64"));
  /** Sets the name that the unit's next process puts in its replies. */
  const nameNextProcess = (name: string): void =>
    writeFileSync(join(folder, ".env"), `${settingsText}\nHOSTNAME=${name}\n`);
  nameNextProcess("first");
  const unit = (files.get("shop@.service") as string)
    .replaceAll("/opt/shop", folder)
    .replace("User=shop\n", "")
    .replaceAll("/usr/bin/node", process.execPath);
  const units = `${environment.XDG_CONFIG_HOME}/systemd/user`;
  for (const needed of [units, "/run/systemd/system"]) mkdirSync(needed, { recursive: true });
  writeFileSync(join(units, "shop@.service"), unit);

  // One machine has systemd; the other one runs the same program with the same settings.
  const [one, two] = [addHost("one", "10.2.0.1"), addHost("two", "10.2.0.2")];
  start([...two, process.execPath, join(folder, "server.ts")], { HOST: "10.2.0.2", HOSTNAME: "two" });
  const systemctl = await startSystemd(one, signal);
  await systemctl("enable", "--now", "shop@server");

  const seeds = parseEnv(settingsText)["SEEDS"]?.split(",");
  const registry = gossipRegistry({ host: ownAddress, seeds, keys: [key], member: false });
  t.after(() => registry.close());
  /** Waits until a server on `host` is up whose generation is later than `previous`, and returns that generation. */
  const untilUp = async (host: string, previous = -1): Promise<number> => {
    for await (const { instances } of registry.watch("example.Shop", { signal })) {
      const found = instances.find((each) => each.host === host && each.state === "up" && each.generation > previous);
      if (found !== undefined) return found.generation;
    }
    throw new Error(`No new server came up on ${host}`);
  };
  const first = await untilUp("10.2.0.1");
  await untilUp("10.2.0.2");
  const caller = new Caller(program, registry);
  t.after(() => caller.stop());
  for (const name of ["two", "first"]) await caller.untilAnsweredBy(name, signal);

  nameNextProcess("restarted");
  await systemctl("restart", "shop@server");
  const restarted = await untilUp("10.2.0.1", first);
  await caller.untilAnsweredBy("restarted", signal);
  assert.deepEqual(await caller.errors(), []);

  nameNextProcess("recovered");
  await systemctl("kill", "--signal=SIGKILL", "shop@server");
  await untilUp("10.2.0.1", restarted);
  await caller.untilAnsweredBy("recovered", signal);
  await systemctl("stop", "shop@server");
});

function start(
  [command, ...args]: readonly [string, ...string[]],
  variables: Readonly<Record<string, string>>,
): ChildProcess {
  const child = spawn(command, args, {
    cwd: folder,
    env: { ...environment, ...variables },
    stdio: ["ignore", "ignore", "inherit"],
  });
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
