import type { CallOptions } from "@pipit/core";
import type { PipitClient } from "../create-client.ts";
import type { ReplyOf, RequestOf } from "./broadcast.ts";
import { senderOf, type UnaryMethod } from "./send-to.ts";

/** Calls a method without retries. Only a call that was rejected before it ran still goes to another endpoint. */
export async function failfast<Q, S, E>(
  client: PipitClient,
  method: UnaryMethod<Q, S, E>,
  request: RequestOf<Q, S>,
  options?: CallOptions,
): Promise<ReplyOf<Q, S>> {
  return (await senderOf(client, method, request, options).send({ retries: false })) as ReplyOf<Q, S>;
}
