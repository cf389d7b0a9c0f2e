import { TRPCError } from "@trpc/server";
import { type Code, type Interceptor, isRpcError, RpcError } from "pipit";

const codes: [TRPCError["code"], Code][] = [
  ["BAD_REQUEST", "invalid_argument"],
  ["UNAUTHORIZED", "unauthenticated"],
  ["FORBIDDEN", "permission_denied"],
  ["NOT_FOUND", "not_found"],
  ["CONFLICT", "already_exists"],
  ["CONFLICT", "aborted"],
  ["PRECONDITION_FAILED", "failed_precondition"],
  ["TOO_MANY_REQUESTS", "resource_exhausted"],
  ["PAYLOAD_TOO_LARGE", "resource_exhausted"],
  ["TIMEOUT", "deadline_exceeded"],
];

export const fromTrpcErrors: Interceptor = async (request, next) => {
  const reply = await next(request).catch(rethrow);
  if (!reply.streaming) return reply;
  // A stream fails after next() has returned.
  async function* translated(messages: AsyncIterable<unknown>) {
    try {
      yield* messages;
    } catch (error) {
      rethrow(error);
    }
  }
  return { ...reply, messages: translated(reply.messages) };
};

function rethrow(error: unknown): never {
  // Unlike instanceof, the name also matches a second copy of @trpc/server.
  if (!(error instanceof Error) || error.name !== "TRPCError") throw error;
  const code = codes.find(([trpc]) => trpc === (error as TRPCError).code)?.[1];
  throw code ? new RpcError(code, error.message, { cause: error }) : error;
}

export function toTrpcError(error: TRPCError): TRPCError {
  const { cause } = error;
  if (error.code !== "INTERNAL_SERVER_ERROR" || !isRpcError(cause)) return error;
  const code = codes.find(([, pipit]) => pipit === cause.code)?.[0];
  const message = cause.serverMessage ?? cause.message;
  return code ? new TRPCError({ code, message, cause }) : error;
}
