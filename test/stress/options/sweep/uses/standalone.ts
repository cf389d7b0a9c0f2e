// Functions that need neither a client nor a server.
import { channel } from "pipit";
import { createQueries } from "pipit/client/query";
import { decodeFrames, encodeFrame } from "pipit/codec";
import { toOpenApi } from "pipit/http";
import { protoJson } from "pipit/protobuf";
import { thriftCodec } from "pipit/thrift";
import type { Trial, Use } from "../trial.ts";
import { count, empty, idl, proto, Text, Unary } from "./fixtures.ts";

export async function channelItems(options: object, trial: Trial): Promise<void> {
  const items = channel<number>(options);
  async function produce(): Promise<void> {
    for (let i = 0; i < 9; i++) await items.send(i);
    items.close();
  }
  await Promise.all([trial.step("sent", produce), trial.step("read", () => trial.sleep(100).then(() => count(items)))]);
}

export const frames: Use = (options, trial) =>
  trial.step("read", () => count(decodeFrames([encodeFrame(Uint8Array.of(1))], options)));

export const json: Use = (options, trial) =>
  trial.observe("decoded", protoJson(Text, proto, "t.Text", options).decode('{"text":"a"}'));

export const thriftBytes: Use = (options, trial) =>
  trial.observe("encoded", thriftCodec(Text, idl, "Text", options).encode(empty).join());

export function openApi(options: object, trial: Trial): void {
  const { info, servers } = toOpenApi([Unary], options);
  trial.observe("document", { info, servers });
}

export function queries(options: object, trial: Trial): void {
  const client = { say: async () => empty, wait: async () => empty };
  trial.observe("key", createQueries(Unary, client, options).say.queryOptions(empty).queryKey);
}

/**
 * A use that only creates something, and starts no I/O. It cannot show what a value does, so each value that is neither
 * correct nor unset needs an error or a warning.
 */
export function creating(create: Use): Use {
  return (options, trial) => {
    create(options, trial);
    const value: unknown = Reflect.get(options, trial.option.name);
    trial.observe("accepted", value === undefined || value === null ? "unset" : [typeof value, value]);
  };
}
