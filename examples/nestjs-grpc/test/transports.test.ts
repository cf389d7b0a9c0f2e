// Every test runs on NestJS's own transport and on Pipit, with a grpc-js client.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { credentials, Metadata, type ServiceError, ServerCredentials, status, type StatusObject } from "@grpc/grpc-js";
import { RpcException } from "@nestjs/microservices";
import { HealthImplementation } from "grpc-health-check";
import { concat, finalize, map, NEVER, of, range, throwError } from "rxjs";
import { grpcOptions } from "../src/app.module";
import { PipitStrategy } from "../src/pipit-strategy";
import { type Note, start } from "./start";

process.env.API_KEY = "s3cret";
const apiKey = metadataOf({ "x-api-key": "s3cret" });
const tea = { sku: "tea", units: 3, price_cents: "450", availability: "AVAILABILITY_IN_STOCK" };
const folder = mkdtempSync(join(tmpdir(), "nestjs-grpc-"));
after(() => rmSync(folder, { recursive: true }));

for (const transport of ["grpc-js", "Pipit"]) {
  describe(`the application on ${transport}`, () => {
    test("keeps its loader options, guard, pipe and filter", async (t) => {
      const { stock } = await start(t, transport);
      assert.deepEqual(await call(stock, "getItem", { sku: "TEA" }, apiKey), tea);
      await assert.rejects(call(stock, "getItem", tea), { code: status.UNAUTHENTICATED, details: "Wrong API key" });
      await assert.rejects(stock.watchItem(tea).toArray(), { code: status.UNAUTHENTICATED });
      await assert.rejects(stock.getItems().end(tea).toArray(), { code: status.UNAUTHENTICATED });
      await assert.rejects(call(stock, "getItem", {}, apiKey), { code: status.INVALID_ARGUMENT });
      await assert.rejects(call(stock, "getItem", { sku: "gin" }, apiKey), {
        code: status.NOT_FOUND,
        details: "No product gin",
      });
    });

    test("serves the three kinds of stream", async (t) => {
      const { stock } = await start(t, transport);
      const items = stock.getItems(apiKey);
      for (let i = 0; i < 500; i++) items.write(tea);
      assert.deepEqual(
        await items.end().toArray(),
        Array.from({ length: 500 }, () => tea),
      );

      const updates = stock.watchItem(tea, apiKey)[Symbol.asyncIterator]();
      assert.equal((await updates.next()).value.units, 3);
      const receipt = await new Promise((resolve) => {
        const deliveries = stock.restock(apiKey, (error: unknown, reply: unknown) => resolve(error ?? reply));
        deliveries.write({ sku: "tea", units: 1 });
        deliveries.end({ sku: "tea", units: 5 });
      });
      assert.deepEqual(receipt, { total_units: 6 });
      assert.equal((await updates.next()).value.units, 4);
      assert.equal((await updates.next()).value.units, 9);
    });

    test("requires a client certificate with mutual TLS", async (t) => {
      const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key -out cert";
      execFileSync("openssl", request.split(" "), { cwd: folder, stdio: "ignore" });
      const [cert, key] = ["cert", "key"].map((name) => readFileSync(join(folder, name)));
      const { connect, stock } = await start(t, transport, { tls: { cert, key } });
      assert.deepEqual(
        await call(connect("shop.Stock", credentials.createSsl(cert, key, cert)), "getItem", tea, apiKey),
        tea,
      );
      for (const client of [stock, connect("shop.Stock", credentials.createSsl(cert))]) {
        await assert.rejects(call(client, "getItem", tea, apiKey), { code: status.UNAVAILABLE });
      }
    });

    test("listens on a Unix socket", { skip: process.platform === "win32" }, async (t) => {
      const { stock } = await start(t, transport, { options: { url: `unix://${join(folder, transport)}` } });
      assert.deepEqual(await call(stock, "getItem", tea, apiKey), tea);
    });

    test("keeps its own health service", async (t) => {
      const health = new HealthImplementation({ "": "NOT_SERVING" });
      const { connect } = await start(t, transport, {
        options: { onLoadPackageDefinition: (_, server) => health.addToServer(server) },
      });
      const client = connect("grpc.health.v1.Health");
      assert.deepEqual(await call(client, "check", {}), { status: "NOT_SERVING" });
      assert.deepEqual(
        await once(
          client.watch({}).on("error", () => {}),
          "data",
        ),
        [{ status: "NOT_SERVING" }],
      );
    });

    test("keeps its own reflection service", async (t) => {
      const { connect } = await start(t, transport);
      const reflection = connect("grpc.reflection.v1.ServerReflection").serverReflectionInfo();
      const [reply] = await reflection.end({ file_containing_symbol: "shop.Stock" }).toArray();
      assert.match(String(reply.file_descriptor_response.file_descriptor_proto), /price_cents/);
    });

    test("finishes its calls in a graceful shutdown", async (t) => {
      const { app, probe } = await start(t, transport, {
        options: { gracefulShutdown: true },
        unary(): Promise<Note> {
          void app.close();
          return setTimeout(50, { text: "finished" });
        },
      });
      assert.equal((await call(probe, "unary", {})).text, "finished");
    });

    test("limits requests, and replies only if asked to", async (t) => {
      const large = { text: "x".repeat(5_000_000) };
      const usual = await start(t, transport, { unary: () => large });
      assert.equal((await call(usual.probe, "unary", {})).text.length, 5_000_000);
      await assert.rejects(call(usual.probe, "unary", large), { code: status.RESOURCE_EXHAUSTED });
      const options = { maxReceiveMessageLength: -1, maxSendMessageLength: 100_000 };
      const { probe } = await start(t, transport, { options, unary: ({ request }) => (request.text ? {} : large) });
      assert.equal((await call(probe, "unary", large)).text, "");
      await assert.rejects(call(probe, "unary", {}), { code: status.RESOURCE_EXHAUSTED });
    });
  });

  describe(`a call on ${transport}`, () => {
    test("has metadata, a path, a peer and a deadline", async (t) => {
      const { probe } = await start(t, transport, {
        unary(served) {
          assert.match(String(served.metadata.get("user-agent")), /^grpc-node-js/);
          assert.match(served.getPeer(), /^127\.0\.0\.1:\d+$/);
          assert.equal(served.getPath(), "/probe.Probe/Unary");
          assert.equal(Math.round((Number(served.getDeadline()) - Date.now()) / 3_600_000), 1);
          served.sendMetadata(served.metadata);
          served.sendMetadata(metadataOf({ late: "ignored" }));
          return {};
        },
      });
      const id = Buffer.of(0, 255);
      const { headers, code } = await outcomeOf(
        probe.unary({}, metadataOf({ "id-bin": id }), { deadline: Date.now() + 3_600_000 }, () => {}),
      );
      assert.deepEqual([code, headers?.get("id-bin"), headers?.get("late")], [status.OK, [id], []]);
    });

    test("sends an error's metadata and details, after all replies", async (t) => {
      // google.rpc.Status { code: 10, message: "No", details: [{ type_url: "t/a.B", value: [8, 1] }] }
      const details = Buffer.from("080a12024e6f1a0b0a05742f612e4212020801", "hex");
      const metadata = metadataOf({ reason: "conflict", "grpc-status-details-bin": details });
      const failure = throwError(() => new RpcException({ code: status.ABORTED, message: "No", metadata }));
      const notes = range(200).pipe(map((i) => ({ text: String(i) })));
      const { probe } = await start(t, transport, { unary: () => failure, download: () => concat(notes, failure) });
      const outcomes = [await outcomeOf(probe.unary({}, () => {})), await outcomeOf(probe.download({}))];
      for (const { code, metadata: trailers } of outcomes) {
        assert.deepEqual(
          [code, trailers.get("reason"), trailers.get("grpc-status-details-bin")],
          [status.ABORTED, ["conflict"], [details]],
        );
      }
      assert.equal(outcomes[1].texts.length, 200);
    });

    test("forwards the error of a nested grpc-js call", async (t) => {
      const { stock } = await start(t, transport);
      const unary = () => call(stock, "getItem", tea).catch((error) => Promise.reject(new RpcException({ ...error })));
      const { probe } = await start(t, transport, { unary });
      await assert.rejects(call(probe, "unary", {}), { code: status.UNAUTHENTICATED, details: "Wrong API key" });
    });

    test("fails for a bug, an invalid reply or a missing handler", async (t) => {
      const { probe } = await start(t, transport, {
        unary: () => Promise.reject(new Error("secret")),
        download: () => of({ tags: 1 }),
      });
      await assert.rejects(call(probe, "unary", {}), { code: status.UNKNOWN, details: "Internal server error" });
      await assert.rejects(probe.download({}).toArray(), {
        code: status.INTERNAL,
        details: "Error serializing response",
      });
      await assert.rejects(call(probe, "missing", {}), { code: status.UNIMPLEMENTED });
    });

    test("unsubscribes from the controller if the client cancels", async (t) => {
      const events = new EventEmitter();
      const endless = NEVER.pipe(finalize(() => events.emit("unsubscribed")));
      const serve = (served: { sendMetadata(headers: Metadata): void }) => {
        served.sendMetadata(metadataOf({ started: "yes" }));
        return endless;
      };
      const { probe } = await start(t, transport, { unary: serve, download: serve });
      for (const begin of [() => probe.unary({}, () => {}), () => probe.download({})]) {
        const running = begin().on("error", () => {});
        await once(running, "metadata");
        running.cancel();
        await once(events, "unsubscribed");
      }
    });

    test("is a Node stream in @GrpcStreamCall", async (t) => {
      const trailers = metadataOf({ done: "yes" });
      const { probe } = await start(t, transport, {
        chat: (served) => served.on("data", (note) => served.write(note)).on("end", () => served.end(trailers)),
        async upload(served, reply) {
          reply(null, (await served.toArray())[0], trailers);
        },
      });
      const chat = await outcomeOf(probe.chat().end({ text: "hi" }));
      assert.deepEqual([chat.code, chat.texts, chat.metadata.get("done")], [status.OK, ["hi"], ["yes"]]);
      const upload = await outcomeOf(probe.upload(() => {}).end({ text: "hi" }));
      assert.deepEqual([upload.code, upload.metadata.get("done")], [status.OK, ["yes"]]);
    });

    test("applies backpressure, and can be cancelled meanwhile", async (t) => {
      const events = new EventEmitter();
      let written = 0;
      const { probe } = await start(t, transport, {
        chat(served) {
          const fill = () => {
            while (written < 2000 && served.write({ text: String(written++).padEnd(50_000) }));
          };
          served.on("drain", fill).on("cancelled", () => events.emit("cancelled"));
          fill();
        },
      });
      const chat = probe.chat().on("error", () => {});
      await once(chat, "readable");
      await setTimeout(300);
      assert.ok(written < 200, `${written} replies were written`);
      chat.cancel();
      await once(events, "cancelled");
    });
  });

  test(`the differences in the README, on ${transport}`, async (t) => {
    const isPipit = transport === "Pipit";
    const { probe, connect } = await start(t, transport, {
      unary: (served) => ({
        text: JSON.stringify([
          served.metadata.get("tag"),
          served.metadata.get("grpc-custom"),
          "getAuthContext" in served,
        ]),
      }),
      download: () => throwError(() => new RpcException({ code: 99, message: "x".repeat(5000) })),
    });
    const metadata = metadataOf({ tag: "a", "grpc-custom": "1" });
    metadata.add("tag", "b");
    const seen = JSON.parse((await call(probe, "unary", {}, metadata)).text);
    assert.deepEqual(seen, isPipit ? [["a", "b"], [], false] : [["a, b"], ["1"], true]);
    const { code, details } = await outcomeOf(probe.download({}));
    assert.deepEqual([code, details.endsWith("…")], isPipit ? [status.UNKNOWN, true] : [99, false]);
    const health = await outcomeOf(connect("grpc.health.v1.Health").check({}, () => {}));
    assert.equal(health.code, isPipit ? status.OK : status.UNIMPLEMENTED);
    const malformed = await outcomeOf(
      probe.makeUnaryRequest(
        "/probe.Probe/Unary",
        () => Buffer.of(15),
        String,
        {},
        () => {},
      ),
    );
    assert.equal(malformed.code, isPipit ? status.INVALID_ARGUMENT : status.INTERNAL);
  });
}

test("PipitStrategy rejects options that it cannot apply", () => {
  for (const option of [
    { credentials: ServerCredentials.createInsecure() },
    { keepalive: {} },
    { channelOptions: {} },
  ]) {
    assert.throws(
      () => new PipitStrategy({ ...grpcOptions, ...option }),
      new RegExp(`cannot apply "${Object.keys(option)}"`),
    );
  }
});

function call(client: Awaited<ReturnType<typeof start>>["probe"], method: string, ...args: unknown[]): Promise<Note> {
  return new Promise((resolve, reject) => {
    client[method](...args, (error: ServiceError | null, reply: Note) => (error ? reject(error) : resolve(reply)));
  });
}

/** Waits for the status of a call, and collects its headers and streamed replies. */
function outcomeOf(running: EventEmitter): Promise<StatusObject & { headers?: Metadata; texts: string[] }> {
  const texts: string[] = [];
  let headers: Metadata | undefined;
  running.on("metadata", (metadata) => (headers = metadata)).on("data", ({ text }) => texts.push(text));
  return new Promise((resolve) => {
    running.on("error", () => {}).on("status", (end) => resolve({ ...end, headers, texts }));
  });
}

function metadataOf(entries: Record<string, string | Buffer>): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(entries)) metadata.add(name, value);
  return metadata;
}
