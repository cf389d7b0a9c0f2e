import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { appendBytes } from "@pipit/codec/internal";
import { dubbo, type DubboOptions } from "@pipit/dubbo";
import { createGrpcTransport, type Formats } from "@pipit/grpc/internal";
import { tcpStreams } from "@pipit/transport-tcp";
import { createClient, createServer, int, memoryReplyStore, RpcError, service, string, struct, unary } from "pipit";
import { until } from "../../../tooling/until.ts";
import { type DubboVersion, JavaPeer } from "./java-peer.ts";

const timeout = 120_000;
const none = struct({});
const once = { idempotency: "once" } as const;
const closed = struct({}, { name: "org.acme.Calls$ClosedException" });
const soldOut = struct({ item: string }, { name: "org.acme.Calls$SoldOutException" });

/** Java's interface also has `clear(String)` and `purge(int)`. */
const Bank = service("org.acme.Calls$Bank", {
  charge: unary(string, string, once),
  reserve: unary(string, string, { errors: { closed } }),
  clear: unary(none, string),
  purge: unary(int, string),
  notifyOwner: unary(none, string),
  hang: unary(none, string),
  audit: unary(none, none),
  whoami: unary(none, string),
});
const Ledger = service("org.acme.Calls$Ledger", { name: unary(none, string) });
const Store = service("org.acme.Calls$Store", {
  pay: unary(string, string, once),
  payWithKeys: unary(string, string, once),
  split: unary(string, string, once),
  splitGenerically: unary(string, string, once),
  buy: unary(string, string, { errors: { soldOut } }),
  attachment: unary(string, string),
});
const overloads = { purge: ["long"], buy: ["java.lang.String"], split: ["java.lang.String"] };

const schemes = { dubbo: "dubbo", triple: "tri" } as const;
const javaPorts = { dubbo: 20880, triple: 50051 } as const;
type Protocol = keyof typeof schemes;

/** The transport of `grpc()`, for Java methods that take a short string. A reply is the text of Triple's wrapper. */
function plainGrpc(): ReturnType<typeof createGrpcTransport> {
  const field = (number: number, value: string): string => String.fromCharCode(number * 8 + 2, value.length) + value;
  const format: ReturnType<Formats["of"]>["request"] = {
    encodeTo(writer, value) {
      const text = value as string;
      const hessian = String.fromCharCode(0x30, text.length) + text;
      appendBytes(writer, Buffer.from(field(1, "hessian4") + field(2, hessian) + field(3, "java.lang.String")));
    },
    decodeFrom(reader) {
      const text = Buffer.from(reader.bytes.subarray(reader.pos, reader.end)).toString();
      reader.pos = reader.end;
      return text;
    },
  };
  return createGrpcTransport(tcpStreams(), {
    of: (method) => ({
      path: `/${method.service}/${method.name}`,
      request: format,
      response: format,
      errors: new Map(),
    }),
    find: () => undefined,
  });
}

/** Starts a bank, whose handlers record their runs. */
async function startBank(protocol: Protocol, options: { readonly needsKeys?: boolean } = {}) {
  const runs: string[] = [];
  const run = (name: string): string => `${name} ${runs.push(name)}`;
  const strict = options.needsKeys === false ? { except: ["once-key" as const] } : undefined;
  const server = createServer({ replyStore: memoryReplyStore(), strict }).handle(Bank, {
    charge: () => run("charge"),
    reserve(_, { error }) {
      throw error("closed", {}, { code: "permission_denied" });
    },
    clear: () => run("clear"),
    purge: () => run("purge"),
    notifyOwner() {
      throw new RpcError("deadline_exceeded", `The mail service did not answer ${run("notify")}`);
    },
    hang: (_, { signal }) => sleep(60_000, run("hang"), { signal }),
    async audit(_, { signal }) {
      await sleep(1_500);
      run(signal.aborted ? "aborted" : "audit");
      return {};
    },
    whoami(_, { trailers }) {
      trailers.set("servedBy", "pipit");
      return run("whoami");
    },
  });
  const { port } = await server.listen({ transport: dubbo({ protocol, overloads }) });
  const close = (): Promise<unknown> => server.close({ graceMs: 0 });
  return {
    url: `${schemes[protocol]}://${host}:${port}`,
    runs,
    [Symbol.asyncDispose]: async () => void (await close()),
  };
}

/** How calls and their attachments pass between Pipit and Java. All tests share one Java process. */
export function callsSuite(version: DubboVersion, protocols: readonly Protocol[]): void {
  const java = new JavaPeer({ version, program: "Calls" });
  const ask = async (command: string): Promise<string> => (await java.ask(command)).join();
  const connect = (protocol: Protocol, options?: DubboOptions) =>
    createClient({
      target: `${host}:${javaPorts[protocol]}`,
      transport: dubbo({ protocol, overloads, ...options }),
      defaults: { timeoutMs: 60_000 },
    });

  before(() => java.ask(`provide ${protocols.map((one) => `${schemes[one]}:${javaPorts[one]}`).join(" ")}`));
  after(() => java.stop());

  for (const protocol of protocols) {
    describe(`Dubbo ${version} over ${protocol}`, { timeout }, () => {
      test("Java finds an attachment as the caller spells it, unless the option has a spelling", async () => {
        await using client = connect(protocol, { attachments: ["traceId"] });
        const metadata = { tenantId: "north", TRACEID: "7", zone: "eu" };
        const names = ["tenantId", "traceId", "zone"];
        const found = await Promise.all(names.map((name) => client.service(Store).attachment(name, { metadata })));
        assert.deepEqual(found, ["north", "7", "eu"]);
        const binary = { [protocol === "triple" ? "rowKey-bin" : "rowKey"]: Buffer.from("abc") };
        assert.equal(await client.service(Store).attachment("rowKey", { metadata: binary }), "abc");
      });

      // Dubbo 2 has no attachments of replies without a registry.
      if (version !== "2.7") {
        test("Java finds an attachment of a reply as the handler spells it", async () => {
          await using bank = await startBank(protocol);
          assert.equal(await ask(`bank ${bank.url} whoami`), "whoami 1 by pipit");
        });
      }

      test("a call of an overload that the server lacks runs no other", async () => {
        await using bank = await startBank(protocol);
        assert.match(await ask(`bank ${bank.url} purge-days`), /threw .*purge\(int\) here, but purge\(long\)/);
        assert.match(await ask(`bank ${bank.url} clear-tenant`), /threw .*clear takes 0 argument/);
        assert.equal(await ask(`bank ${bank.url} purge-user`), "purge 1");
        assert.equal(await ask(`bank ${bank.url} clear`), "clear 2");
      });

      test("Java does not repeat a handler that throws deadline_exceeded", async () => {
        await using bank = await startBank(protocol);
        assert.match(await ask(`bank ${bank.url} notify`), /threw .*The mail service did not answer/);
        assert.deepEqual(bank.runs, ["notify"]);
      });

      if (protocol === "dubbo") {
        test("Java still retries a call that exceeds its timeout", async () => {
          await using bank = await startBank(protocol);
          assert.match(await ask(`bank ${bank.url} hang`), /threw .*Tried 3 times/);
        });

        // Over Triple, Java waits for every call.
        test("a one-way job outlasts Java's timeout", async () => {
          await using bank = await startBank(protocol);
          await ask(`bank ${bank.url} audit`);
          await until(() => bank.runs.length > 0, { timeoutMs: 60_000 });
          assert.deepEqual(bank.runs, ["audit"]);
        });
      }

      test("a call whose attachments exceed the limit does not run", async () => {
        await using bank = await startBank(protocol);
        assert.match(await ask(`bank ${bank.url} large`), /^threw /);
        assert.deepEqual(bank.runs, []);
      });

      test("a server in a group and version serves the callers that Java's provider serves", async () => {
        await using server = createServer().handle(Ledger, { name: () => "served" });
        const { port } = await server.listen({ transport: dubbo({ protocol, group: "eu", version: "2.0.0" }) });
        const servedAt = async (at: number): Promise<string[]> => {
          const served: string[] = [];
          for (const asked of ["eu 2.0.0", "eu -", "- 2.0.0", "- -", "us 2.0.0", "eu 3.0.0"]) {
            if ((await ask(`ledger ${schemes[protocol]}://${host}:${at} ${asked}`)) === "served") served.push(asked);
          }
          return served;
        };
        const expected = protocol === "dubbo" ? ["eu 2.0.0"] : ["eu 2.0.0", "eu -", "- 2.0.0", "- -"];
        assert.deepEqual(await servedAt(port), expected);
        // Over Triple, Java even serves callers that name another group or version.
        const others = protocol === "dubbo" ? [] : ["us 2.0.0", "eu 3.0.0"];
        assert.deepEqual(await servedAt(javaPorts[protocol]), [...expected, ...others]);
      });

      for (const nested of protocols) {
        test(`Java's nested calls over ${nested} do not share their caller's idempotency key`, async () => {
          await using client = connect(protocol);
          await using lenient = await startBank(nested, { needsKeys: false });
          assert.equal(await client.service(Store).pay(lenient.url), "charge 1, charge 2");
          await using strict = await startBank(nested);
          assert.match(await client.service(Store).pay(strict.url), /^threw .*idempotency key/);
          assert.deepEqual(strict.runs, []);
        });

        if (protocol === "triple") {
          test(`Java's nested calls over ${nested} do not share the key of a gRPC client`, async () => {
            await using client = createClient({
              target: `${host}:${javaPorts.triple}`,
              transport: plainGrpc(),
              defaults: { timeoutMs: 60_000 },
            });
            await using bank = await startBank(nested, { needsKeys: false });
            assert.match(await client.service(Store).pay(bank.url), /charge 1, charge 2/);
            assert.match(await client.service(Store).payWithKeys(bank.url), /charge 3;charge 4;charge 3;/);
          });
        }

        test(`Java's nested calls of the same method over ${nested} do not share the key either`, async () => {
          let runs = 0;
          const strict = { except: ["once-key" as const] };
          const Next = service(Store.name, { split: unary(string, string, once) });
          await using next = createServer({ replyStore: memoryReplyStore(), strict });
          next.handle(Next, { split: () => `run ${++runs}` });
          const { port } = await next.listen({ transport: dubbo({ protocol: nested }) });
          const url = `${schemes[nested]}://${host}:${port}`;
          await using client = connect(protocol);
          const store = client.service(Store);
          const results = [await store.split(url), await store.splitGenerically(url)];
          assert.deepEqual(results, ["run 1, run 2", "run 3, run 4"]);
        });

        test(`the keys that Java sets for its nested calls over ${nested} apply`, async () => {
          await using client = connect(protocol);
          await using bank = await startBank(nested);
          assert.equal(await client.service(Store).payWithKeys(bank.url), "charge 1;charge 2;charge 1;");
        });

        test(`Java's own error arrives after a nested call over ${nested} has failed`, async () => {
          await using client = connect(protocol);
          await using bank = await startBank(nested);
          await using empty = createServer();
          const { port } = await empty.listen({ transport: dubbo({ protocol: nested }) });
          const expected = { error: "soldOut", data: { item: "tea" }, code: "failed_precondition", handled: "yes" };
          await assert.rejects(client.service(Store).buy(bank.url), expected);
          await assert.rejects(client.service(Store).buy(`${schemes[nested]}://${host}:${port}`), expected);
        });
      }
    });
  }
}
