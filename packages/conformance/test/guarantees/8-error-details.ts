import assert from "node:assert/strict";
import { type CallEnd, isRpcError, type Registry, RpcError } from "pipit";
import { broadcast } from "@pipit/client";
import type { InstanceView } from "@pipit/registry";
import { Probe } from "../support/contracts.ts";
import type { Guarantee } from "../support/suite.ts";
import { failure } from "../support/outcome.ts";
import { captureWarnings } from "../../../../tooling/warnings.ts";

/** An error has the target, method, attempt and time of its call, and its record. */
export const errorDetailsGuarantee: Guarantee = (it) => {
  it("an error that a handler throws arrives with code, message, trailers, target, method, attempt and time", {
    needs: ["metadata"],
  }, async (world) => {
    const server = world.server().handle(Probe, {
      plain(_: unknown, { trailers }: { trailers: { set(name: string, value: string): void } }) {
        trailers.set("reason", "rain");
        throw new RpcError("not_found", "No order 7");
      },
    } as never);
    const address = await world.listen(server);
    const error = await world.run(failure(world.client(address).call(Probe.methods.plain, { text: "" })));
    assert.match(
      error.message,
      new RegExp(`^No order 7 \\(laws\\.Probe/plain at ${address.replaceAll(".", "\\.")}, attempt 1, [\\d.]+ ms\\)$`),
    );
    assert.deepEqual(
      [
        error.code,
        error.target,
        error.service,
        error.method,
        error.attempt,
        error.handled,
        error.metadata?.text("reason"),
      ],
      ["not_found", address, "laws.Probe", "plain", 1, "yes", "rain"],
    );
    assert.ok(String(error.stack).includes("No order 7 (laws.Probe/plain"));
    assert.equal(error.record?.attempts.length, 1);
    assert.deepEqual(
      { ...error.record?.attempts[0], startedAtMs: 0, elapsedMs: 0 },
      {
        attempt: 1,
        endpoint: address,
        reason: "peakEwma",
        startedAtMs: 0,
        elapsedMs: 0,
        code: "not_found",
        message: "No order 7",
        handled: "yes",
      },
    );
  });

  it("an error keeps its code if its option `error` names no declared error", {
    needs: ["error details"],
  }, async (world) => {
    const server = world.server().handle(Probe, {
      plain({ text }: { text: string }) {
        // An easy slip for `cause` in JavaScript.
        const error = text === "" ? new Error("Unexpected token") : text;
        throw new RpcError("invalid_argument", "Bad JSON", { error: error as string });
      },
    } as never);
    const client = world.client(await world.listen(server));
    for (const text of ["", "fraudSuspected"]) {
      const { code, error } = await world.run(failure(client.call(Probe.methods.plain, { text })));
      assert.deepEqual([code, error], ["invalid_argument", undefined]);
    }
  });

  it("the record has each attempt, its endpoint, and why this was chosen", async (world) => {
    const down = (): never => {
      throw new RpcError("unavailable", "down");
    };
    const one = await world.listen(world.server().handle(Probe, { safe: down } as never));
    const two = await world.listen(world.server().handle(Probe, { safe: down } as never));
    const error = await world.run(failure(world.client([one, two]).call(Probe.methods.safe, { text: "" })));
    const attempts = error.record?.attempts ?? [];
    assert.deepEqual(
      attempts.map(({ attempt, reason }) => [attempt, reason]),
      [
        [1, "peakEwma"],
        [2, "retry"],
        [3, "retry"],
        [4, "retry"],
      ],
    );
    assert.equal(new Set(attempts.slice(0, 2).map(({ endpoint }) => endpoint)).size, 2);
    assert.equal(error.record?.target, `${one},${two}`);
  });

  it("for a successful call, onEnd is called once, with the same kind of record, metadata and trailers", {
    needs: ["metadata"],
  }, async (world) => {
    const server = world.server().handle(Probe, {
      plain(_: unknown, context: { replyMetadata: Map<string, string>; trailers: Map<string, string> }) {
        context.replyMetadata.set("served-by", "me");
        context.trailers.set("cost", "3");
        return { text: "" };
      },
    } as never);
    const client = world.client(await world.listen(server));
    const ends: CallEnd[] = [];
    let early: string | undefined;
    await world.run(
      client.call(
        Probe.methods.plain,
        { text: "" },
        {
          onEnd: (end) => ends.push(end),
          onMetadata: (metadata) => (early = metadata.text("served-by")),
        },
      ),
    );
    assert.deepEqual([ends.length, early], [1, "me"]);
    const [end] = ends;
    assert.deepEqual(
      [end?.metadata?.text("served-by"), end?.trailers?.text("cost"), end?.error],
      ["me", "3", undefined],
    );
    assert.deepEqual(
      end?.record.attempts.map(({ reason, code }) => [reason, code]),
      [["peakEwma", undefined]],
    );
  });

  it("binary metadata is sent as it was when the call started", { needs: ["metadata"] }, async (world) => {
    const server = world.server().handle(Probe, {
      plain: (_: unknown, { metadata }: { metadata: Map<string, Uint8Array> }) => ({
        text: metadata.get("id-bin")?.join(),
      }),
    } as never);
    const client = world.client(await world.listen(server));
    const id = Buffer.from([1, 2]);
    const reply = client.call(Probe.methods.plain, { text: "" }, { metadata: { "id-bin": id } });
    id.fill(0);
    assert.deepEqual(await world.run(reply), { text: "1,2" });
  });

  it("metadata reaches the handler; that of the call replaces that of the service and of the client", {
    needs: ["metadata"],
  }, async (world) => {
    const server = world.server().handle(Probe, {
      plain: (_: unknown, { metadata }: { metadata: Iterable<[string, string]> }) => ({
        text: [...metadata]
          .map(([name, value]) => `${name}=${value}`)
          .sort()
          .join(" "),
      }),
    } as never);
    const client = world.client(await world.listen(server), {
      defaults: { metadata: { a: "client", b: "client", c: "client" } },
    });
    const service = client.service(Probe, { metadata: { b: "service", c: "service" } });
    assert.equal(
      (await world.run(service.plain({ text: "" }, { metadata: { c: "call" } }))).text,
      "a=client b=service c=call",
    );
  });

  it("an onEnd that throws affects no call", async (world) => {
    const server = world.server().handle(Probe, { plain: ({ text }: { text: string }) => ({ text }) } as never);
    const client = world.client(await world.listen(server));
    await using warnings = await captureWarnings();
    const broken = client.call(
      Probe.methods.plain,
      { text: "a" },
      {
        onEnd() {
          throw new Error("bad observer");
        },
      },
    );
    const other = client.call(Probe.methods.plain, { text: "b" });
    assert.deepEqual(await world.run(Promise.all([broken, other])), [{ text: "a" }, { text: "b" }]);
    await world.pass(5);
    assert.match(String(await warnings.messages()), /bad observer/);
  });

  it("the error for an unreachable target names the target and the cause", async (world) => {
    const server = world.server().handle(Probe, {} as never);
    const address = await world.listen(server);
    await world.run(server.close({ graceMs: 0 }));
    const error = await world.run(failure(world.client(address).call(Probe.methods.plain, { text: "" })));
    assert.ok(error.message.includes(address), error.message);
    assert.equal(error.handled, "no");
    assert.ok(isRpcError(error));
  });

  it("whatever ends a call, its error names method, target, attempt and time, and has the record", {
    needs: ["streams"],
  }, async (world) => {
    const mine = new RpcError("aborted", "Not today", { cause: new Error("Too late") });
    const server = world.server({ maxConcurrentCalls: 1, maxQueuedCalls: 0 }).handle(Probe, {
      plain: (request: { text: string }) => (request.text === "" ? new Promise(() => undefined) : request),
      once() {
        throw new Error("bug");
      },
      items: () => [{ text: 1 }],
    } as never);
    const address = await world.listen(server);
    const client = world.client(address, { retries: false });
    const limited = world.client(address, { concurrency: { max: 1, maxQueued: 0 } });
    const refusing = world.client(address).use(() => Promise.reject(mine));
    const repeating = world.client(address).use(async (request, next) => {
      await next(request);
      throw mine;
    });
    const falling = world.client(address, { retries: false, fallback: () => Promise.reject(mine) });
    const closed = world.client(address);
    await world.run(closed.close());
    const { methods } = Probe;
    const [request, answered] = [{ text: "" }, { text: "a" }];
    const first = (items: AsyncIterator<unknown>): Promise<unknown> => items.next();
    const ends: readonly (readonly [code: string, attempt: number, call: () => Promise<unknown>])[] = [
      ["internal", 1, () => client.call(methods.once, request)],
      ["internal", 1, () => first(client.call(methods.items, request))],
      ["unimplemented", 1, () => client.call(methods.safe, request)],
      ["invalid_argument", 0, () => client.call(methods.plain, { text: 1 } as never)],
      ["invalid_argument", 0, () => client.call(methods.plain, request, { metadata: { a: "x".repeat(20_000) } })],
      ["cancelled", 0, () => client.call(methods.plain, request, { signal: AbortSignal.abort() })],
      ["deadline_exceeded", 0, () => client.call(methods.plain, request, { timeoutMs: 0 })],
      ["unavailable", 0, () => closed.call(methods.plain, request)],
      ["aborted", 0, () => refusing.call(methods.plain, request)],
      ["aborted", 0, () => first(refusing.call(methods.items, request))],
      ["aborted", 1, () => repeating.call(methods.plain, answered)],
      ["aborted", 1, () => falling.call(methods.once, request)],
      ["unavailable", 1, () => broadcast(client, methods.safe, request, { quorum: "all" })],
      ["deadline_exceeded", 1, () => limited.call(methods.plain, request, { timeoutMs: world.span(40) })],
      // From here on, the handler of the last one keeps the only place.
      ["resource_exhausted", 1, () => client.call(methods.plain, request)],
    ];
    for (const [code, attempt, call] of ends) {
      const error = await world.run(failure(call()));
      const tries = attempt === 0 ? "not sent" : `attempt ${attempt}`;
      const details = `(laws.Probe/${error.method} at ${address}, ${tries}, `;
      assert.ok(error.message.includes(details) && error.message.endsWith(" ms)"), `${code}: ${error.message}`);
      assert.deepEqual([error.code, error.target, error.attempt], [code, address, attempt], error.message);
      assert.equal(error.record?.method, error.method);
      if (code === "aborted") assert.equal(error.cause, mine);
      assert.ok((error.elapsedMs ?? -1) >= 0 && error.handled !== undefined);
    }
  });

  it("an error says if the server's registration is stale, unless the server answered", async (world) => {
    const answering = world.server().handle(Probe, {
      plain: () => {
        throw new RpcError("unavailable", "the shop is closed");
      },
    } as never);
    const gone = world.server().handle(Probe, {} as never);
    const [alive, dead] = [await world.listen(answering), await world.listen(gone)];
    await world.run(gone.close({ graceMs: 0 }));
    const says = async (address: string, state: InstanceView["state"]): Promise<string> => {
      const client = world.client({ registry: oneInstance(address, state) });
      return (await world.run(failure(client.call(Probe.methods.plain, { text: "" })))).message;
    };
    const words = /; the registry can no longer confirm this server, its record is stale \(laws\.Probe\/plain at /;
    assert.match(await says(dead, "stale"), words);
    assert.doesNotMatch(await says(dead, "up"), /stale/);
    assert.match(await says(alive, "stale"), /^the shop is closed \(/);
  });
};

/** A registry that always has one instance of the service, in this state. */
function oneInstance(address: string, state: InstanceView["state"]): Registry {
  const colon = address.lastIndexOf(":");
  const instances: InstanceView[] = [
    {
      id: "only",
      generation: 1,
      service: Probe.name,
      host: address.slice(0, colon),
      port: Number(address.slice(colon + 1)),
      weight: 1,
      zone: "",
      version: "",
      metadata: {},
      state,
    },
  ];
  return {
    async *watch(_service: string, options?: { readonly signal?: AbortSignal }) {
      yield { revision: 1, instances };
      await new Promise<void>((resolve) => options?.signal?.addEventListener("abort", () => resolve()));
    },
  } as Partial<Registry> as Registry;
}
