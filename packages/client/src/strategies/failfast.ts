import type { CallOptions } from "@pipit/core";
import type { PipitClient } from "../create-client.ts";
import { startUnary } from "../layers/invoke.ts";
import type { ReplyOf, RequestOf } from "./broadcast.ts";
import { callFactory, singleTry, type UnaryMethod } from "./send-to.ts";

/** Calls a method without retries. Only a call that was rejected before it ran still goes to another endpoint. */
export async function failfast<Q, S, E>(
  client: PipitClient,
  method: UnaryMethod<Q, S, E>,
  request: RequestOf<Q, S>,
  options?: CallOptions,
): Promise<ReplyOf<Q, S>> {
  return (await startUnary(callFactory(client, method, request, options, singleTry)())) as ReplyOf<Q, S>;
}
