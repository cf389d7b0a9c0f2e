import { type ArgumentsHost, Catch, HttpException, HttpStatus } from "@nestjs/common";
import { BaseExceptionFilter } from "@nestjs/core";
import { type Code, type Interceptor, RpcError } from "pipit";

/** Status codes and their HTTP equivalents. Errors that are not listed become `internal`, or HTTP 502. */
const statuses: readonly (readonly [Code, HttpStatus])[] = [
  ["invalid_argument", HttpStatus.BAD_REQUEST],
  ["unauthenticated", HttpStatus.UNAUTHORIZED],
  ["permission_denied", HttpStatus.FORBIDDEN],
  ["not_found", HttpStatus.NOT_FOUND],
  ["aborted", HttpStatus.CONFLICT],
  ["resource_exhausted", HttpStatus.TOO_MANY_REQUESTS],
  ["unavailable", HttpStatus.SERVICE_UNAVAILABLE],
  ["deadline_exceeded", HttpStatus.GATEWAY_TIMEOUT],
];

/** A server interceptor that converts the `HttpException` of a provider to an `RpcError`. */
export const httpExceptionsToRpc: Interceptor = async (request, next) => {
  try {
    return await next(request);
  } catch (error) {
    if (!(error instanceof HttpException)) throw error;
    const code = statuses.find(([, status]) => status === error.getStatus())?.[0];
    throw code === undefined ? error : new RpcError(code, error.message);
  }
};

/** An exception filter that converts the `RpcError` of a failed call to an HTTP response. */
@Catch(RpcError)
export class RpcErrorFilter extends BaseExceptionFilter {
  override catch(error: RpcError, host: ArgumentsHost): void {
    const status = statuses.find(([code]) => code === error.code)?.[1] ?? HttpStatus.BAD_GATEWAY;
    // The error's message names internal addresses, so the response has only the code.
    super.catch(new HttpException(error.code, status), host);
  }
}
