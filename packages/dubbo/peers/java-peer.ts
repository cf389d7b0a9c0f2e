import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface, type Interface } from "node:readline";

/** A release of Dubbo that companies run. `install.ts` has the exact ones. */
export type DubboVersion = "2.7" | "3.2" | "3.3";

const classPathVariables = { "2.7": "DUBBO_2_CLASS_PATH", "3.2": "DUBBO_32_CLASS_PATH", "3.3": "DUBBO_3_CLASS_PATH" };

/** Options of {@link JavaPeer}. */
export interface JavaPeerOptions {
  readonly version?: DubboVersion | undefined;
  /** Settings of Dubbo, such as `dubbo.application.register-mode`. */
  readonly settings?: Readonly<Record<string, string>> | undefined;
  /** Settings that Dubbo reads only from the environment. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** The program in `java/org/acme`, which has the commands. Default `Peer`. */
  readonly program?: string | undefined;
}

/** A provider and a consumer in Java. */
export class JavaPeer {
  readonly #process: ChildProcess;
  readonly #lines: Interface;
  readonly #iterator: AsyncIterator<string>;
  #log = "";

  constructor({ version = "3.3", settings = {}, env = {}, program = "Peer" }: JavaPeerOptions = {}) {
    const classPath = process.env[classPathVariables[version]] ?? "";
    // Dubbo 2 needs the rights to make classes, which Java gives no more by itself.
    // Before 3.3, Dubbo also needs them to serialize the fields of the JDK's exceptions.
    const inBase = ["java.lang", "java.math", "java.nio.file", "java.util"].map((name) => `java.base/${name}`);
    const opened = [...inBase, "java.sql/java.sql"].map((name) => `--add-opens=${name}=ALL-UNNAMED`);
    const properties = Object.entries(settings).map(([name, value]) => `-D${name}=${value}`);
    const options = [
      ...opened,
      ...properties,
      "-Xmx256m",
      "-XX:TieredStopAtLevel=1",
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
    ];
    this.#process = spawn("java", [...options, "-cp", classPath, `org.acme.${program}`], {
      stdio: ["pipe", "pipe", "pipe"],
      env: { ...process.env, ...env },
    });
    this.#process.stderr?.on("data", (text) => (this.#log = (this.#log + String(text)).slice(-10_000)));
    this.#lines = createInterface({ input: this.#process.stdout as NodeJS.ReadableStream });
    this.#iterator = this.#lines[Symbol.asyncIterator]();
  }

  /** Gives a command, and returns the lines of its answer. */
  async ask(command: string): Promise<string[]> {
    this.#process.stdin?.write(`${command}\n`);
    const answer: string[] = [];
    for (;;) {
      const { value, done } = await this.#iterator.next();
      if (done === true) throw new Error(`The program in Java has ended:\n${this.#log}`);
      if (value === ".") return answer;
      if (value.startsWith("failed: ")) throw new Error(`${command}: ${value}\n${this.#log}`);
      answer.push(value);
    }
  }

  /** Lets it stand still, as a machine that hangs, or go on. */
  freeze(isFrozen: boolean): void {
    this.#process.kill(isFrozen ? "SIGSTOP" : "SIGCONT");
  }

  /** Shuts it down gracefully, and waits until it has exited. */
  async terminate(): Promise<void> {
    this.#process.kill("SIGTERM");
    await once(this.#process, "exit");
  }

  /** Ends it, as a crash would. */
  stop(): void {
    this.#process.kill("SIGKILL");
  }
}
