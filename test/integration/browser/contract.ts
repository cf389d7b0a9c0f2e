import { bidi, bytes, clientStream, oneway, serverStream, service, string, struct, u32, unary } from "pipit";

const Text = struct({ text: string });
const Count = struct({ count: u32 });
const Chunk = struct({ data: bytes });

/** The service that pages and WebSocket clients call. `counter` lets a client observe what the handlers did. */
export const Lab = service("browser.Lab", {
  echo: unary(Text, Text, { errors: { empty: struct({ hint: string }) } }),
  header: unary(Text, Text),
  mirror: unary(Chunk, Chunk),
  hang: unary(Text, Text),
  spell: serverStream(Text, Text),
  quiet: serverStream(Text, Text),
  download: serverStream(struct({ text: string, count: u32 }), Chunk),
  upload: clientStream(Chunk, Count),
  readFile: unary<{ file: File }, string[]>(),
  releaseUpload: unary(Text, Text),
  chat: bidi(Text, Text),
  note: oneway(Text),
  counter: unary(Text, Count, { idempotency: "safe" }),
});

/** The size of each item of `download` and `upload`. */
export const chunkBytes = 65_536;
