import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import type { TestContext } from "node:test";
import { until } from "../../../tooling/until.ts";

const done = "<<done>>\n";
const failed = "<<failed>>";

/** Much longer than any command takes: a command that takes this long has hung. */
const polling = { timeoutMs: 300_000, intervalMs: 20 };

const prelude = `
exec 2>&1
trap 'echo "${failed} $BASH_COMMAND"' ERR
listening() {
  until grep -qs Listening "$1"; do kill -0 $2 || break; sleep 0.05; done
  cat "$1"; kill -0 $2
}
`;

/** A reader's terminal: one Bash, whose variables last. Its processes are killed when the test ends. */
export class Terminal {
  readonly #bash;
  readonly #logs: string;
  #output = "";

  /** @param logs the folder for the output of each server, which is named after the variable with its process id */
  constructor(t: TestContext, cwd: string, logs: string) {
    const env = {
      ...process.env,
      // Without NODE_OPTIONS, no export condition can lead to the workspace's sources.
      NODE_OPTIONS: "",
      NODE_TEST_CONTEXT: undefined,
      HOST: undefined,
      PORT: undefined,
      DATABASE_URL: undefined,
      NO_COLOR: "1",
      npm_config_prefer_offline: "true",
      npm_config_save_exact: "true",
      npm_config_audit: "false",
      npm_config_fund: "false",
      GIT_CONFIG_GLOBAL: "/dev/null",
      GIT_AUTHOR_NAME: "Reader",
      GIT_COMMITTER_NAME: "Reader",
      EMAIL: "reader@example.com",
    };
    const bash = spawn("bash", { cwd, env, detached: true, stdio: ["pipe", "pipe", "inherit"] });
    t.after(() => void process.kill(-(bash.pid as number), "SIGKILL"));
    bash.stdout.setEncoding("utf8").on("data", (text: string) => (this.#output += text));
    bash.stdin.write(prelude);
    this.#bash = bash;
    this.#logs = logs;
  }

  /**
   * Types commands, and returns their output. After a line that ends with `& name=$!`, it waits until that server listens.
   * PostgreSQL knows the server's connections by that name.
   *
   * @throws AssertionError if a command fails
   */
  async type(commands: string): Promise<string> {
    const script = commands.replaceAll(/^(.+) & (\w+)=\$!$/gm, (_, command: string, name: string) => {
      const log = `"${this.#logs}/${name}.log"`;
      return `rm -f ${log}; PGAPPNAME=${name} ${command} >${log} 2>&1 & ${name}=$!; listening ${log} $${name}`;
    });
    this.#output = "";
    this.#bash.stdin.write(`{\n${script}\n} </dev/null; printf '${done}'\n`);
    await until(() => this.#output.includes(done), { ...polling, what: `this has ended: ${commands}` });
    // Bash reports a killed job when it notices it.
    const output = this.#output.replace(done, "").replaceAll(/^.*: +\d+ Killed .*\n/gm, "");
    assert.ok(!output.includes(failed), `${commands}\n${output}`);
    return output;
  }
}
