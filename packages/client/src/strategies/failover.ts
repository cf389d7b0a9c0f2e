import type { CallOptions } from "@pipit/core";
import type { PipitClient } from "../create-client.ts";
import { startUnary } from "../layers/invoke.ts";
import type { ReplyOf, RequestOf } from "./broadcast.ts";
import { callFactory, type UnaryMethod } from "./send-to.ts";

/** Calls a method with retries, on other endpoints first. This is the default strategy of a normal call. */
export async function failover<Q, S, E>(
  client: PipitClient,
  method: UnaryMethod<Q, S, E>,
  request: RequestOf<Q, S>,
  options?: CallOptions,
): Promise<ReplyOf<Q, S>> {
  return (await startUnary(callFactory(client, method, request, options)())) as ReplyOf<Q, S>;
}
