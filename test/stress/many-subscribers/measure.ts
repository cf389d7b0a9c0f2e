// Takes many subscribers through a restart and an expiry, and prints the peak memory of both servers, in MiB.
// Its arguments are the number of subscribers, the server's port, and Node's arguments for the server.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { isRpcError } from "pipit";
import { eventually } from "../../../tooling/until.ts";
import { Feed, patienceMs } from "./contract.ts";
import { startServer } from "./server-process.ts";
import { connect, Subscriber } from "./subscriber.ts";

/** About 600 kB, which is more than twice a stream's window. */
const backlogEvents = 400;
const dayMs = 86_400_000;
const whenReady = { waitForReady: true };

const count = Number(process.argv[2]);
const target = `127.0.0.1:${process.argv[3]}`;
const serverArguments = process.argv.slice(4);
const lastIds = { news: 0, backlog: 0 };
const tokens = { expiresAtMs: 0, nextLifetimeMs: dayMs };
// Ends with the test's process, however that ends.
process.stdin.on("end", () => process.exit(1)).resume();

// Everyone connects, and some stop reading.
let stopServer = await startServer(serverArguments);
const publisher = connect(target).service(Feed);
const laggards = await subscribe("backlog", count / 100);
const readers = await subscribe("news", count - laggards.length);
await stallLaggards();
await deliver("news");

// The server restarts, and everyone reconnects. The new tokens last about as long as this machine needs for that.
Object.assign(tokens, { expiresAtMs: 0, nextLifetimeMs: Math.ceil(2 * performance.now()) + 30_000 });
const firstPeakMiB = await stopServer();
stopServer = await startServer(serverArguments);
await deliver("news");
await resumeLaggards();
const { expiresAtMs } = tokens;
tokens.nextLifetimeMs = dayMs;

// Other callers fill the server's budgets.
await stallLaggards();
await fillReplyStore();
const finishUploads = startUploads();
await deliver("news");

// All tokens expire, and events are published while the readers are away.
await sleep(Math.max(0, expiresAtMs - Date.now()));
await deliver("news");
await untilAll(readers, (reader) => reader.expiresAtMs > expiresAtMs);
assert.ok(readers.some((reader) => reader.hasExpired));
await finishUploads();
await resumeLaggards();
await deliver("news");

console.log(JSON.stringify([firstPeakMiB, await stopServer()]));
process.exit();

/** All tokens share one expiry. If it passes before everyone has connected, the next tokens last twice as long. */
function nextExpiry(): number {
  if (Date.now() >= tokens.expiresAtMs) {
    tokens.expiresAtMs = Date.now() + tokens.nextLifetimeMs;
    tokens.nextLifetimeMs *= 2;
  }
  return tokens.expiresAtMs;
}

/** Connects subscribers in waves that fit into the port's listen backlog, and waits until each has an event. */
async function subscribe(topic: keyof typeof lastIds, total: number): Promise<Subscriber[]> {
  const group: Subscriber[] = [];
  await publish(topic, 1);
  while (group.length < total) {
    const length = Math.min(500, total - group.length);
    group.push(...Array.from({ length }, () => new Subscriber(target, topic, nextExpiry)));
    await untilAll(group, ({ lastId }) => lastId === 1);
  }
  return group;
}

async function untilAll(group: readonly Subscriber[], isDone: (subscriber: Subscriber) => boolean): Promise<void> {
  const check = (): void => assert.equal(group.filter(isDone).length, group.length);
  await eventually(check, { timeoutMs: patienceMs, intervalMs: 100, what: "all subscribers are done" });
}

/** Repeats a call that the server sheds, as it may while the whole crowd calls. */
async function despiteShedding<T>(call: () => Promise<T>): Promise<T> {
  for (let waitedMs = 0; waitedMs < patienceMs; waitedMs += 1000) {
    try {
      return await call();
    } catch (error) {
      if (!isRpcError(error) || error.retryAfterMs === undefined || /reply store/i.test(error.message)) throw error;
      await sleep(1000);
    }
  }
  return call();
}

/** Publishes events with an ordinary call. */
async function publish(topic: keyof typeof lastIds, events: number): Promise<void> {
  const lastId = (lastIds[topic] += events);
  assert.equal(await despiteShedding(() => publisher.publish({ topic, lastId }, whenReady)), lastId);
}

/** Publishes a large and a small event, and waits until the topic's subscribers have all events so far. */
async function deliver(topic: keyof typeof lastIds): Promise<void> {
  await publish(topic, 2);
  await untilAll(topic === "news" ? readers : laggards, ({ lastId }) => lastId === lastIds[topic]);
}

async function stallLaggards(): Promise<void> {
  for (const [index, laggard] of laggards.entries()) laggard[index % 2 === 0 ? "pause" : "freeze"]();
  await publish("backlog", backlogEvents);
}

async function resumeLaggards(): Promise<void> {
  for (const laggard of laggards) laggard.resume();
  await deliver("backlog");
}

/** Makes `once` calls until the reply store rejects one. */
async function fillReplyStore(): Promise<void> {
  const feed = connect(target).service(Feed, { retries: false });
  await assert.rejects(async () => {
    for (let round = 0; round < 1000; round++)
      await Promise.all(Array.from({ length: 50 }, () => despiteShedding(() => feed.order(1, whenReady))));
  }, /reply store/i);
}

/** Offers the server 50 MiB that it does not read. Returns a function that lets it read, and checks that all arrives. */
function startUploads(): () => Promise<void> {
  const chunks = Array.from({ length: 4 }, () => new Uint8Array(64 * 1024));
  const feeds = Array.from({ length: 10 }, () => connect(target).service(Feed));
  const options = { ...whenReady, timeoutMs: Math.max(0, expiresAtMs - Date.now()) + 3 * patienceMs };
  const uploads = Promise.all(
    feeds.flatMap((feed) => Array.from({ length: 20 }, () => despiteShedding(() => feed.upload(chunks, options)))),
  );
  return async () => {
    await despiteShedding(() => publisher.readUploads({}, whenReady));
    for (const received of await uploads) assert.equal(received, chunks.length);
  };
}
