import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { Registration, Registry, Snapshot } from "@pipit/core";
import { firstOf, registration as onOnePort, suiteService } from "../../../registry/test/registry-suite.ts";

/** A registry server, and what can happen to it. */
export interface ServerUnderTest {
  /** A registry of a further process. */
  connect(): Registry;
  /** Ends the server process. */
  stop(): Promise<void>;
  /** Starts it again, with its data. */
  start(): Promise<void>;
  /** Deletes the data of the stopped server. */
  wipe(): Promise<void>;
  /** Ends the sessions of all processes at the server, which lives on. */
  expireSessions(): Promise<void>;
  /** Deletes all entries, as an operator might. The sessions live on. Returns how many there were. */
  deleteEntries(): Promise<number>;
  /** Cuts the network to the server, without a word to either side, or mends it. */
  setCut(isCut: boolean): Promise<void>;
  /** Lets time pass, in milliseconds. */
  pass(ms: number): Promise<void>;
  /** Longer than the server keeps the entries of a process that it does not hear, in milliseconds. */
  readonly expiryMs: number;
  close(): Promise<void>;
}

/** Longest wait for something that must happen, in milliseconds. */
const patienceMs = 30_000;

/** Starts a disruption that only some servers have, and returns the function that ends it. */
export type Disruption = () => Promise<() => Promise<void>>;

/** What must hold for a registry that is kept by a server, whatever happens to the server. */
export function outageSuite(
  name: string,
  open: () => Promise<ServerUnderTest>,
  disruptions: Readonly<Record<string, Disruption>> = {},
): void {
  describe(`${name} outlives its server:`, () => {
    const law = (title: string, run: (scene: Scene) => Promise<void>): void => {
      test(title, { timeout: 60_000 }, async () => {
        const server = await open();
        const scene = await Scene.open(server);
        try {
          await run(scene);
        } finally {
          await server.start();
          await server.setCut(false);
          await scene.close();
          await server.close();
        }
      });
    };

    law("readers keep the last known instances while it is away, and see changes after it is back", async (scene) => {
      const { server } = scene;
      await server.stop();
      await server.pass(server.expiryMs);
      await server.start();
      await scene.meanwhile(scene.writer.register(registration("c")));
      await scene.until("a up, b up, c up");
      assert.deepEqual(scene.lost, []);
    });

    law("all register again if it has lost its data, and no reader notices", async (scene) => {
      const { server } = scene;
      await server.stop();
      await server.wipe();
      await server.start();
      await server.pass(server.expiryMs);
      await scene.untilNewcomerSees("a up, b up");
      assert.deepEqual(scene.lost, []);
    });

    law("all register again after their sessions have expired", async (scene) => {
      await scene.server.expireSessions();
      await scene.untilNewcomerSees("a up, b up");
      await scene.until("a up, b up");
      assert.deepEqual(scene.lost, []);
    });

    law("entries that somebody has deleted come back", async (scene) => {
      assert.equal(await scene.server.deleteEntries(), 2);
      await scene.untilNewcomerSees("a up, b up");
      await scene.until("a up, b up");
    });

    law("a network that was cut for longer than the entries live changes nothing in the end", async (scene) => {
      const { server } = scene;
      await server.setCut(true);
      await server.pass(server.expiryMs);
      await server.setCut(false);
      await scene.untilNewcomerSees("a up, b up");
      await scene.until("a up, b up");
      assert.deepEqual(scene.lost, []);
    });

    for (const [what, disrupt] of Object.entries(disruptions)) {
      law(`readers keep their instances during ${what}, and writes resume afterwards`, async (scene) => {
        const { server, leases } = scene;
        const end = await disrupt();
        try {
          await server.pass(server.expiryMs);
          await scene.meanwhile(leases[0]?.drain() ?? Promise.resolve());
          await scene.until("a up, b up");
        } finally {
          await end();
        }
        await scene.untilNewcomerSees("a draining, b up");
        await scene.until("a draining, b up");
        assert.deepEqual(scene.lost, []);
      });
    }

    law("an instance that registers or leaves meanwhile does so once it is back", async (scene) => {
      const { server, writer, leases } = scene;
      await server.stop();
      const registering = writer.register(registration("c"));
      await scene.meanwhile(Promise.all([leases[0]?.drain(), leases[0]?.release()]));
      await server.start();
      await scene.meanwhile(registering);
      await scene.untilNewcomerSees("b up, c up");
      await scene.until("b up, c up");
    });

    law("an instance that goes out of rotation meanwhile does so once it is back, and can return", async (scene) => {
      const { server, leases } = scene;
      const setServing = async (serving: boolean): Promise<void> => leases[0]?.setServing(serving);
      await server.stop();
      // Some drivers wait for the server, and others fail. None may confirm.
      let isConfirmed = false;
      setServing(false).then(
        () => (isConfirmed = true),
        () => undefined,
      );
      await server.pass(500);
      assert.equal(isConfirmed, false);
      await server.start();
      await scene.until("a draining, b up");
      await scene.meanwhile(setServing(true));
      await scene.until("a up, b up");
    });

    law("closing while it is away does not hang", async (scene) => {
      await scene.server.stop();
      await scene.meanwhile(scene.writer.close(), 5_000);
    });
  });
}

/** A process that has registered "a" and "b", and another one that watches them. */
class Scene {
  readonly server: ServerUnderTest;
  readonly writer: Registry;
  readonly reader: Registry;
  leases: Awaited<ReturnType<Registry["register"]>>[] = [];
  /** Snapshots in which "b" was missing. */
  readonly lost: string[] = [];
  #last = "";

  constructor(server: ServerUnderTest) {
    this.server = server;
    this.writer = server.connect();
    this.reader = server.connect();
  }

  static async open(server: ServerUnderTest): Promise<Scene> {
    const scene = new Scene(server);
    const registering = ["a", "b"].map((id) => scene.writer.register(registration(id)));
    scene.leases = await scene.meanwhile(Promise.all(registering));
    void scene.#watch();
    await scene.until("a up, b up");
    scene.lost.length = 0;
    return scene;
  }

  async #watch(): Promise<void> {
    for await (const snapshot of this.reader.watch(suiteService)) {
      this.#last = show(snapshot);
      if (!this.#last.includes("b ")) this.lost.push(this.#last);
    }
  }

  /** Lets time pass until the promise has settled. */
  async meanwhile<T>(promise: Promise<T>, limitMs: number = patienceMs): Promise<T> {
    const state = { isSettled: false };
    const settled = promise.finally(() => (state.isSettled = true));
    settled.catch(() => {});
    for (let passedMs = 0; passedMs < limitMs && !state.isSettled; passedMs += 100) await this.server.pass(100);
    assert.ok(state.isSettled, `nothing came within ${limitMs} ms`);
    return settled;
  }

  /** Waits until the reader sees exactly this. */
  async until(expected: string): Promise<void> {
    await this.#wait(expected, async () => this.#last);
  }

  /** Waits until a process that knows nothing of the past sees exactly this. */
  async untilNewcomerSees(expected: string): Promise<void> {
    await this.#wait(expected, async () => {
      const newcomer = this.server.connect();
      const seen = show(await this.meanwhile(firstOf(newcomer)));
      await this.meanwhile(newcomer.close());
      return seen;
    });
  }

  async close(): Promise<void> {
    await this.meanwhile(Promise.all([this.reader.close(), this.writer.close()]));
  }

  async #wait(expected: string, look: () => Promise<string>): Promise<void> {
    let seen = await look();
    for (let passedMs = 0; passedMs < patienceMs && seen !== expected; passedMs += 100) {
      await this.server.pass(100);
      seen = await look();
    }
    assert.equal(seen, expected);
  }
}

/** Each instance has its own port, since some servers identify instances by address. */
function registration(id: string): Registration {
  return { ...onOnePort(id), port: id.charCodeAt(0) };
}

function show({ instances }: Snapshot): string {
  return instances.map(({ id, state }) => `${id} ${state}`).join(", ");
}
