// Works while the process has no free file descriptor, and again afterwards. Prints both results.
// Its argument is a protocol, or "dns". Start it with a low `ulimit -n`.
import dns from "node:dns";
import fs from "node:fs";
import { devNull } from "node:os";
import { createClient, createServer, RpcError } from "pipit";
import { dnsRegistry } from "pipit/registry";
import { Echo, host, type Protocol, timeoutMs, transports } from "./protocols.ts";

async function withoutDescriptors<T>(work: () => Promise<T>): Promise<T> {
  const held: number[] = [];
  try {
    while (held.length < 1_000) held.push(fs.openSync(devNull, "r"));
    throw new Error("The limit on open files is too high");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EMFILE") throw error;
    return await work();
  } finally {
    for (const descriptor of held) fs.closeSync(descriptor);
  }
}

async function callOver(protocol: Protocol): Promise<object> {
  const transport = transports[protocol];
  const server = createServer({ overloadProtection: false }).handle(Echo, { echo: (request) => request });
  const { port } = await server.listen({ host, transport: transport() });
  const client = createClient({ target: `${host}:${port}`, transport: transport(), defaults: { timeoutMs } });
  async function call(waitForReady: boolean): Promise<unknown> {
    try {
      return (await client.service(Echo).echo({ text: "ok" }, { waitForReady })).text;
    } catch (error) {
      const { code, handled, message } = RpcError.from(error);
      return { code, handled, namesCause: /EMFILE|too many files/.test(message) };
    }
  }
  const during = await withoutDescriptors(() => call(false));
  const after = await call(true);
  await client.close();
  await server.close();
  return { during, after };
}

/** Replaces the text of resolv.conf and the name server, so that no query leaves the process. */
function mockDns(): void {
  const { readFileSync } = fs;
  // Opens a real file, which fails as resolv.conf would.
  Object.assign(fs, { readFileSync: () => `${readFileSync(devNull, "utf8")}search shop.test\n` });
  const notFound = (): Promise<never> => Promise.reject(Object.assign(new Error("No name"), { code: "ENOTFOUND" }));
  class Resolver {
    resolve4 = async (name: string) => (name === "quotes.shop.test" ? [{ address: host, ttl: 1 }] : notFound());
    resolve6 = notFound;
  }
  Object.assign(dns.promises, { Resolver });
}

async function lookUp(): Promise<object> {
  mockDns();
  // The timer of the next lookup does not keep a process alive.
  const keepAlive = setTimeout(() => {}, timeoutMs);
  let report: (type: string) => void;
  const firstEvent = new Promise<string>((resolve) => (report = resolve));
  const registry = dnsRegistry({ onEvent: ({ type }) => report(type) });
  const { during, snapshot } = await withoutDescriptors(async () => ({
    snapshot: registry.watch("quotes:50051")[Symbol.asyncIterator]().next(),
    during: await firstEvent,
  }));
  const next = await snapshot;
  clearTimeout(keepAlive);
  await registry.close();
  return { during, after: next.done === true ? [] : next.value.instances.map(({ id }) => id) };
}

const subject = process.argv[2] as Protocol | "dns";
console.log(JSON.stringify(await (subject === "dns" ? lookUp() : callOver(subject))));
