/** One side of the benchmark. Its parent calls the methods of {@link commands} by messages. */
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { createPost, type Listener, type Post } from "./events.ts";
import { type Credentials, type System, systems } from "./systems.ts";

const system = systems[process.argv[2] ?? ""] as System;
const room = new Set<Listener>();
let subscribe: (listener: Listener) => void;
let subscriberCount = 0;
let onPost: Listener;

const commands = {
  serve: (credentials: Credentials): Promise<number> => system.serve(room, credentials),

  async waitForSubscribers(count: number): Promise<void> {
    while (room.size < count) await setTimeout(5);
  },

  publish(id: number, bytes: number): void {
    const post = createPost(id, bytes);
    for (const listener of room) listener(post);
  },

  cpuUs(): number {
    const { user, system } = process.cpuUsage();
    return user + system;
  },

  memory(): NodeJS.MemoryUsage {
    globalThis.gc?.();
    return process.memoryUsage();
  },

  async connect(port: number, credentials: Credentials): Promise<void> {
    subscribe = await system.connect(port, credentials);
  },

  subscribeUpTo(count: number): void {
    for (; subscriberCount < count; subscriberCount++) subscribe((post) => onPost(post));
  },

  /** Prepares for an event. {@link received} then resolves when every subscriber has received it intact. */
  expect(id: number, bytes: number): void {
    const expected = createPost(id, bytes);
    let missing = subscriberCount;
    const all = new Promise<void>((resolve) => {
      onPost = (post: Post) => {
        assert.ok(post.id === id && post.text === expected.text, "A subscriber has received a wrong event");
        if (--missing === 0) resolve();
      };
    });
    commands.received = () => all;
  },

  received: (): Promise<void> => Promise.resolve(),
};

/** What the parent can ask for. */
export type Commands = typeof commands;

process.on("message", ([name, ...args]: [keyof Commands, ...unknown[]]) => {
  void Promise.resolve(Reflect.apply(commands[name], commands, args)).then((result) => process.send?.({ result }));
});
process.on("disconnect", () => process.exit(0));
