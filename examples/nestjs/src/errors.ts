import { GatewayTimeoutException, HttpException, Logger, ServiceUnavailableException } from "@nestjs/common";
import { type Interceptor, isRpcError, RpcError } from "pipit";
import { errors } from "./contract";

const logger = new Logger("Rpc");

/** A server interceptor that sends the `HttpException` of a provider as the declared error `http`. */
export const sendHttpExceptions: Interceptor = async (request, next) => {
  try {
    return await next(request);
  } catch (error) {
    if (!(error instanceof HttpException)) throw error;
    const data = { status: error.getStatus(), body: JSON.stringify(error.getResponse()) };
    throw new RpcError("failed_precondition", error.message, { error: "http", data });
  }
};

/** Throws the provider's `HttpException` again in the caller. An outage becomes 503, and a timeout 504. */
export function rethrowAsHttpException(error: unknown): never {
  if (!isRpcError(error)) throw error;
  const { code, message } = error;
  if (isRpcError(error, { errors })) {
    throw new HttpException(JSON.parse(error.data.body) as string | object, error.data.status, { cause: error });
  }
  // NestJS logs any other error, and answers 500.
  if (code !== "unavailable" && code !== "resource_exhausted" && code !== "deadline_exceeded") throw error;
  // The message names internal addresses, so it goes only to the log.
  logger.error(message);
  throw code === "deadline_exceeded" ? new GatewayTimeoutException() : new ServiceUnavailableException();
}
