// The READMEs' programs that frame messages, as they are printed: on a socket, in a file, and in Chromium.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { decodeFrames, encodeFrame, f64, struct, u32, versioned } from "@pipit/codec";
import { noBrowser, openPage } from "@pipit/nodes/browser";
import { codeBlock } from "../../../tooling/manual.ts";
import { run } from "../../../tooling/run.ts";
import { until } from "../../../tooling/until.ts";
import { exchange, startFramedServer } from "./framed-server.ts";
import { bundleProgram } from "./readme-program.ts";

test("the socket example prints its two replies, and ends", async (t) => {
  const { file } = await bundleProgram(t, codeBlock("packages/transport-tcp/README.md", "// main.ts"), {
    files: { "server.ts": codeBlock("packages/transport-tcp/README.md", "// server.ts") },
  });
  assert.equal((await run(process.execPath, [file])).output, "HELLO\nWORLD\n");
});

test("the server survives cut, oversized and reset connections, and keeps two clients apart", async (t) => {
  const { port, errors } = await startFramedServer(t);
  for (const bytes of [Buffer.of(0, 0, 0, 9, 1), Buffer.from("GET / HTTP/1.1\r\n")]) {
    await once(connect(port, "127.0.0.1").end(bytes).resume(), "close");
  }
  const leaving = connect(port, "127.0.0.1");
  leaving.write(encodeFrame(Buffer.from("hi")));
  await once(leaving, "data");
  leaving.resetAndDestroy();
  await until(() => errors.length === 3);
  assert.deepEqual(errors.toSorted(), ["ECONNRESET", "limit", "truncated"]);

  const textsOf = (name: string): string[] => [name, "", name.repeat(1_000_000), name];
  const replies = await Promise.all([exchange(port, textsOf("ada")), exchange(port, textsOf("bob"))]);
  assert.deepEqual(replies, [textsOf("ADA"), textsOf("BOB")]);
});

test("the server stops reading from a client that does not read, and later sends every reply", async (t) => {
  const { port, sockets, errors } = await startFramedServer(t);
  const count = 8000;
  const frame = encodeFrame(Buffer.alloc(8000, "a"));
  const client = connect(port, "127.0.0.1").end(Buffer.alloc(count * frame.length, frame));
  await until(() => sockets.length > 0);
  const [socket] = sockets;
  assert.ok(socket !== undefined);
  await until(() => socket.writableNeedDrain);
  // Gives a server without backpressure the time to fill its buffer.
  await sleep(300);
  assert.ok(socket.writableLength + socket.readableLength < 2 ** 20);
  let replies = 0;
  for await (const _ of decodeFrames(client)) replies++;
  assert.deepEqual({ replies, errors }, { replies: count, errors: [] });
});

test("a million records are written and read with 16 MiB of heap and 8 MiB of buffers", async (t) => {
  // The heap's limit does not cover buffers, so the program also samples those.
  const checkBuffers = `setInterval(() => {
    for (let collections = 0; process.memoryUsage().arrayBuffers > 2 ** 23; collections++) {
      if (collections === 3) throw new Error("Over 8 MiB of buffers");
      gc();
    }
  }, 200).unref();`;
  const code = checkBuffers + codeBlock("packages/codec/README.md", "createWriteStream");
  const { folder, file, packages } = await bundleProgram(t, code);
  const { output } = await run(process.execPath, ["--max-old-space-size=16", "--expose-gc", file], { cwd: folder });
  assert.equal(output, "250000\n");
  assert.deepEqual([...packages], ["codec"]);
});

for (const [streams, prelude] of [
  ["are iterable", ""],
  ["are not iterable", "delete ReadableStream.prototype[Symbol.asyncIterator];"],
]) {
  test(`a page shows records as they arrive, and reports a cut, if streams ${streams}`, {
    skip: noBrowser,
  }, async (t) => {
    const code = codeBlock("packages/codec/README.md", "response.body");
    const { file } = await bundleProgram(t, code, { platform: "browser" });
    const html = `<!doctype html><body data-ready>Readings<script>
      ${prelude}
      const seen = [];
      const show = ({ sensor }) => seen.push(sensor);
      const outcome = import("/page.js").then(() => "complete", (error) => error.code);
    </script>`;
    const downloads: ServerResponse[] = [];
    const site = createServer(({ url }, response) => {
      if (url === "/readings.bin") downloads.push(response.setHeader("content-type", "application/octet-stream"));
      else if (url === "/page.js") response.setHeader("content-type", "text/javascript").end(readFileSync(file));
      else response.setHeader("content-type", "text/html").end(html);
    });
    await once(site.listen(0, "127.0.0.1"), "listening");
    t.after(() => site.close().closeAllConnections());

    const Reading = versioned(struct({ sensor: u32, celsius: f64 }));
    const sensors = Array.from({ length: 5000 }, (_, sensor) => sensor);
    const bytes = Buffer.concat(sensors.map((sensor) => encodeFrame(Reading.encode({ sensor, celsius: 20.5 }))));
    for (const isCut of [false, true]) {
      const { page } = await openPage(t, `http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
      await until(() => downloads.length > 0);
      const download = downloads.pop() as ServerResponse;
      download.write(bytes.subarray(0, -1));
      await page.waitForFunction("seen.length > 0");
      download.end(isCut ? "" : bytes.subarray(-1));
      assert.equal(await page.evaluate("outcome"), isCut ? "truncated" : "complete");
      assert.deepEqual(await page.evaluate("seen"), isCut ? sensors.slice(0, -1) : sensors);
    }
  });
}
