// Prints the port of a server that echoes frames. For each line of input, which is the port of such a server, it sends
// its messages there. It prints a hash of the bytes that it has sent, and whether each message came back intact.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { decodeFrames, encodeFrame } from "pipit/codec";

const host = "127.0.0.1";
/** The last has the size of the default limit. */
const messages = [0, 1, 255, 256, 0x01_02_03, 4 * 1024 * 1024].map((size) => Buffer.alloc(size, `${size} 🐦`));

async function echo(socket: Socket): Promise<void> {
  const chunks = socket.iterator({ destroyOnReturn: false });
  for await (const message of decodeFrames(chunks)) socket.write(encodeFrame(message));
  socket.end();
}

const server = createServer({ allowHalfOpen: true }, (socket) => void echo(socket));
await once(server.listen(0, host), "listening");
console.log(JSON.stringify((server.address() as AddressInfo).port));

for await (const port of createInterface(process.stdin)) {
  const sent = Buffer.concat(messages.map((message) => encodeFrame(message)));
  const intact: boolean[] = [];
  for await (const message of decodeFrames(connect(Number(port), host).end(sent))) {
    intact.push(messages[intact.length]?.equals(message) === true);
  }
  console.log(JSON.stringify({ hash: createHash("sha256").update(sent).digest("hex"), intact }));
}
process.exit();
