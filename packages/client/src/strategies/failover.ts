import type { CallOptions } from "@pipit/core";
import type { PipitClient } from "../create-client.ts";
import type { ReplyOf, RequestOf } from "./broadcast.ts";
import { senderOf, type UnaryMethod } from "./send-to.ts";

/** Calls a method with retries, on other endpoints first. This is the default strategy of a normal call. */
export async function failover<Q, S, E>(
  client: PipitClient,
  method: UnaryMethod<Q, S, E>,
  request: RequestOf<Q, S>,
  options?: CallOptions,
): Promise<ReplyOf<Q, S>> {
  return (await senderOf(client, method, request, options).send({ retries: true, fallback: true })) as ReplyOf<Q, S>;
}
