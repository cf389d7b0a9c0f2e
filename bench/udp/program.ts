// One end of `udp.ts`: `program.ts NAME` serves, and `program.ts NAME PORT` calls.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createClient, createServer, service, string, unary } from "pipit";
import { udp } from "pipit/transport-udp";
import { cycle } from "../support/cycle.ts";
import { variedText } from "../support/varied-text.ts";

const [name, port] = process.argv.slice(2);
const Echo = service("bench.Echo", { say: unary(string, string) });
const texts = Array.from({ length: 80 }, (_, i) => variedText(i, 20 + (i % 21)));
const transport = udp(name === "udp({ keys })" ? { keys: [new Uint8Array(32).fill(1)] } : {});

/** Makes `count` calls, `inFlight` at a time. */
type Load = (inFlight: number, count: number) => Promise<unknown>;

async function serve(): Promise<number> {
  if (name !== "dgram") {
    const server = createServer().handle(Echo, { say: (said) => said });
    return (await server.listen({ transport })).port;
  }
  // Without this lookup, Node defers each send by a tick.
  const socket = createSocket({ type: "udp4", lookup: (ip, _options, done) => done(null, ip, 4) });
  socket.on("message", (bytes, from) => socket.send(bytes, from.port, from.address));
  await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
  return socket.address().port;
}

/** Sends a prepared buffer for each echo: no encoding, ids, timers or promises. */
async function bareLoad(): Promise<Load> {
  const socket = createSocket("udp4");
  socket.connect(Number(port), "127.0.0.1");
  await once(socket, "connect");
  const nextBytes = cycle(texts.map((text) => Buffer.from(text)));
  return (inFlight, count) =>
    new Promise<void>((resolve) => {
      socket.removeAllListeners("message").on("message", () => {
        if (--count >= inFlight) socket.send(nextBytes());
        else if (count === 0) resolve();
      });
      for (let i = 0; i < inFlight; i++) socket.send(nextBytes());
    });
}

function pipitLoad(): Load {
  const { say } = createClient({ target: `127.0.0.1:${port}`, transport }).service(Echo);
  const nextText = cycle(texts);
  return (inFlight, count) => {
    const loop = async (): Promise<void> => {
      while (count-- > 0) await say(nextText());
    };
    return Promise.all(Array.from({ length: inFlight }, loop));
  };
}

const load = port === undefined ? undefined : name === "dgram" ? await bareLoad() : pipitLoad();

/** Returns the CPU time so far in microseconds, or makes calls and returns their rate. */
async function answer(message: "cpu" | { inFlight: number; count: number }): Promise<number> {
  if (message === "cpu") return process.cpuUsage().user + process.cpuUsage().system;
  const startMs = performance.now();
  await load?.(message.inFlight, message.count);
  return (message.count * 1000) / (performance.now() - startMs);
}

process.on(
  "message",
  (message: Parameters<typeof answer>[0]) => void answer(message).then((result) => process.send?.(result)),
);
process.on("disconnect", () => process.exit());
process.send?.(port === undefined ? await serve() : "ready");
