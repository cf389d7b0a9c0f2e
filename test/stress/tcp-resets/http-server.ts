// The server of one life in the table of HTTP's resets.
import assert from "node:assert/strict";
import { once } from "node:events";
import {
  bidi,
  clientStream,
  type Context,
  createServer,
  RpcError,
  type Server,
  serverStream,
  service,
  string,
  struct,
  unary,
} from "pipit";
import type { HttpHandlerOptions } from "pipit/http";
import { parseThrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { eventually } from "../../../tooling/until.ts";
import { polling } from "./reset-table.ts";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";

const Text = struct({ text: string });

/** The methods that Connect and WebSockets serve. */
export const Notes = service("resets.Notes", {
  echo: unary(Text, Text),
  zip: unary(Text, Text, { compress: true }),
  fail: unary(Text, Text),
  /** Ends only by a cancellation. */
  hang: unary(Text, Text),
  read: unary<{ file: File }, string>(),
  list: serverStream(Text, Text, { compress: true }),
  /** Sends one item, and ends only by a cancellation. */
  subscribe: serverStream(Text, Text),
  upload: clientStream(Text, Text),
  chat: bidi(Text, Text),
});

/** The method that Thrift serves. */
export const Echo = service("Echo", { say: unary(Text, string) });
/** The `.thrift` file of {@link Echo}. */
export const echoIdl = parseThrift("service Echo { string say(1: string text) }");

/** The path of the handler. */
export const basePath = "/rpc";
/** The other origin whose pages may call. */
export const listedOrigin = "https://app.example";
/** The server's limit for a message. */
export const maxMessageBytes = 100_000;
/** The number of items in a complete upload. */
export const uploadedItems = 3;

/** A server that checks at its end that no call is left over. */
export class NotesServer implements AsyncDisposable {
  readonly server: Server = createServer(
    mountable({ identify: () => "ada", overloadProtection: false, limits: { maxMessageBytes } }),
  );
  readonly options: HttpHandlerOptions = { basePath, origins: [listedOrigin], thrift: thriftHttp({ idl: echoIdl }) };
  /** The signals of the calls that end only by a cancellation. */
  readonly #endless: AbortSignal[] = [];
  /** The number of items of each upload whose loop has ended without an error. */
  readonly #uploads: number[] = [];

  constructor() {
    const untilCancelled = ({ signal }: Context): Promise<unknown> => {
      this.#endless.push(signal);
      return signal.aborted ? Promise.resolve() : once(signal, "abort");
    };
    this.server.handle(Echo, { say: ({ text }) => text }).handle(Notes, {
      echo: (note) => note,
      zip: (note) => note,
      fail: () => Promise.reject(new RpcError("aborted", "No")),
      hang: (note, context) => untilCancelled(context).then(() => note),
      read: ({ file }) => file.text(),
      list: (note) => [note, note, note],
      async *subscribe(note, context) {
        const cancelled = untilCancelled(context);
        yield note;
        await cancelled;
      },
      upload: async (notes) => {
        let count = 0;
        for await (const _ of notes) count++;
        this.#uploads.push(count);
        return { text: String(count) };
      },
      chat: (notes) => notes,
    });
  }

  /** Call while the clients are still open. Neither a deadline nor the shutdown ends a call here. */
  async assertCallsEnd(): Promise<void> {
    await eventually(() => {
      assert.equal(this.#endless.filter(({ aborted }) => !aborted).length, 0, "A handler was not cancelled");
      assert.equal(this.server.stats().inFlight, 0, "A call is still running");
    }, polling);
    const truncated = this.#uploads.filter((count) => count !== uploadedItems);
    assert.deepEqual(truncated, [], "A truncated upload has ended without an error");
  }

  /** A graceful shutdown waits for every request and connection that the server still counts. */
  async assertClosesGracefully(): Promise<void> {
    void this.server.close({ graceMs: 600_000 });
    await eventually(() => assert.equal(this.server.stats().state, "closed"), polling);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server.close({ graceMs: 0 });
  }
}
