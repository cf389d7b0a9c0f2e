import type { ChildProcess } from "node:child_process";
import { NodeProcess, Nursery, programFile } from "@pipit/nodes";
import type { ProcessInfo, ProcessKind } from "../contracts/index.ts";
import { type GatewaySettings, numberOf, type ProcessSettings } from "../processes/settings.ts";

/** A program of the demo: `src/NAME/main.ts`. */
type ProgramName = ProcessKind | "gateway";

export const programNames: readonly ProgramName[] = [
  "stations",
  "inspection",
  "charts",
  "non-conformance",
  "operators",
  "gateway",
];

/** Settings that are the same for all processes. */
export type CommonSettings = Omit<ProcessSettings, "id" | "kind" | "tag">;

interface Entry {
  readonly kind: ProcessKind;
  readonly tag: string | undefined;
  readonly node: NodeProcess;
}

/** Starts and ends the demo's processes, and causes and ends faults. */
export class ProcessSupervisor {
  readonly #settings: CommonSettings;
  readonly #programs: string;
  readonly #entries = new Map<string, Entry>();
  readonly #nursery: Nursery;
  #closing = false;

  /** @param programs folder of the compiled programs; see `buildPrograms` */
  constructor(settings: CommonSettings, programs: string) {
    this.#settings = settings;
    this.#programs = programs;
    this.#nursery = new Nursery(settings.dataDir);
  }

  list(): ProcessInfo[] {
    return [...this.#entries.values()].map(infoOf);
  }

  get(id: string): ProcessInfo | undefined {
    const entry = this.#entries.get(id);
    return entry === undefined ? undefined : infoOf(entry);
  }

  /** Starts one more instance; resolves when it serves. @throws Error if it cannot start */
  async add(kind: ProcessKind, tag?: string): Promise<ProcessInfo> {
    const numbers = [...this.#entries].flatMap(([id, entry]) => (entry.kind === kind ? [numberOf(id)] : []));
    const id = `${kind}-${Math.max(0, ...numbers) + 1}`;
    const node = new NodeProcess(id, () => {
      if (this.#closing) throw new Error(`Cannot start ${id}: the demo is ending`);
      return this.start(kind, { ...this.#settings, id, kind, tag });
    });
    const entry = { kind, tag, node };
    this.#entries.set(id, entry);
    await node.start();
    return infoOf(entry);
  }

  /** kill -9. */
  kill(id: string): ProcessInfo {
    return this.#act(id, (node) => node.kill());
  }

  /** SIGSTOP: the kernel keeps its sockets open, but the process does not answer. */
  freeze(id: string): ProcessInfo {
    return this.#act(id, (node) => node.freeze());
  }

  /** SIGCONT. */
  thaw(id: string): ProcessInfo {
    return this.#act(id, (node) => node.thaw());
  }

  /** Starts a graceful shutdown. */
  drain(id: string): ProcessInfo {
    return this.#act(id, (node) => node.drain());
  }

  /** Starts an ended instance again under its name, or thaws a frozen one; resolves when it serves. */
  async revive(id: string): Promise<ProcessInfo> {
    const entry = this.#entry(id);
    await entry.node.revive();
    return infoOf(entry);
  }

  /** Starts a program that is killed if this process dies. `ready` waits until it serves. */
  start(program: ProgramName, settings: ProcessSettings | GatewaySettings): ChildProcess {
    return this.#nursery.start(programFile(this.#programs, program), settings);
  }

  /** Stops all processes in order. Those that make calls by themselves are first, so that their calls do not fail. */
  async close(): Promise<void> {
    this.#closing = true;
    for (const kinds of [
      ["operators", "stations"],
      ["inspection", "charts", "non-conformance"],
    ] as const satisfies ProcessKind[][]) {
      const entries = [...this.#entries.values()].filter(({ kind }) =>
        (kinds as readonly ProcessKind[]).includes(kind),
      );
      await Promise.all(entries.map(({ node }) => node.stop()));
    }
    this.#nursery.close();
  }

  #act(id: string, action: (node: NodeProcess) => void): ProcessInfo {
    const entry = this.#entry(id);
    action(entry.node);
    return infoOf(entry);
  }

  #entry(id: string): Entry {
    const entry = this.#entries.get(id);
    if (entry === undefined) throw new RangeError(`There is no process ${id}`);
    return entry;
  }
}

function infoOf({ kind, tag, node: { id, state, pid, startedAt, starts } }: Entry): ProcessInfo {
  return { id, kind, state, pid, startedAt, starts, ...(tag !== undefined && { tag }) };
}
