import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { after, before } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { dubbo } from "@pipit/dubbo";
import { type DubboRegistryOptions, dubboRegistry } from "@pipit/dubbo/zookeeper";
import { createClient, createServer, type PipitClient, type Registry, type Server } from "pipit";
import { startZooKeeper, type ZooKeeperServer } from "../../registry-drivers/peers/servers/zookeeper-server.ts";
import { handlers, overloads, Users } from "./user-service.ts";

/** A ZooKeeper for the tests of a file, and the ends in TypeScript that use it. */
export class TestRegistry {
  #zooKeeper: ZooKeeperServer | undefined;
  readonly #opened: Registry[] = [];

  constructor() {
    before(async () => {
      this.#zooKeeper = await startZooKeeper();
    });
    after(async () => {
      for (const registry of this.#opened) await registry.close();
      await this.process.close();
    });
  }

  get process(): ZooKeeperServer["process"] {
    return (this.#zooKeeper as ZooKeeperServer).process;
  }

  get address(): string {
    return `${host}:${this.#zooKeeper?.port}`;
  }

  /** As Java writes it. */
  get url(): string {
    return `zookeeper://${this.address}`;
  }

  open(options: DubboRegistryOptions = {}): Registry {
    const registry = dubboRegistry({ servers: [this.address], ttlMs: 2_000, onEvent: () => undefined, ...options });
    this.#opened.push(registry);
    return registry;
  }

  async serve(protocol: "dubbo" | "triple", options: DubboRegistryOptions = {}, port = 0): Promise<Server> {
    const server = createServer({ registry: this.open(options) }).handle(Users, handlers);
    const { version, group } = options;
    await server.listen({ port, transport: dubbo({ protocol, overloads, version, group }) });
    return server;
  }

  connect(protocol: "dubbo" | "triple", options: DubboRegistryOptions = {}): PipitClient {
    const { version, group, providerTls: tls } = options;
    const transport = dubbo({ protocol, overloads, version, group, tls });
    const limits = { keepaliveMs: 500, keepaliveTimeoutMs: 500 };
    return createClient({ target: { registry: this.open(options) }, transport, limits });
  }
}

/** Makes a call until it succeeds, and tells who has served it. */
export async function servedBy(client: PipitClient): Promise<string> {
  for (let tries = 0; ; tries++) {
    let served = "nobody";
    try {
      const onEnd = ({ trailers }: { trailers?: { text(name: string): string | undefined } | undefined }): void =>
        void (served = trailers?.text("served-by") ?? "somebody");
      await client.service(Users).attachment("tenant", { timeoutMs: 1_000, metadata: { tenant: "acme" }, onEnd });
      return served;
    } catch (error) {
      if (tries === 60) throw error;
      await sleep(200);
    }
  }
}

/** Waits until `count` calls in a row are served by these alone. */
export async function waitUntilServedBy(client: PipitClient, expected: readonly string[], count = 20): Promise<void> {
  let seen: string[] = [];
  for (let tries = 0; tries < 100; tries++) {
    seen = [];
    for (let i = 0; i < count; i++) seen.push(await servedBy(client));
    if (seen.every((one) => expected.includes(one)) && expected.every((one) => seen.includes(one))) return;
    await sleep(200);
  }
  assert.deepEqual([...new Set(seen)], expected);
}
