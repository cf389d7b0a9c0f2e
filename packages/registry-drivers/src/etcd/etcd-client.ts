import type { Clock } from "@pipit/registry";
import { RegistryRefusal } from "../remote/driver.ts";
import { HttpClient, type HttpRequest, type HttpResponse } from "../remote/http-client.ts";
import type { Credentials } from "../remote/secrets.ts";
import type { RegistryTlsOptions } from "../remote/tls.ts";

/** Options of {@link EtcdClient}. */
export interface EtcdClientOptions {
  readonly endpoints: readonly URL[];
  readonly tls: RegistryTlsOptions | undefined;
  readonly credentials: Credentials | undefined;
  readonly clock: Clock;
}

/** Request header that makes an etcd watch fail, rather than stall, when its server loses the cluster's majority. */
const hasLeader = { "grpc-metadata-hasleader": "true" };

/** Maximum characters of a non-JSON response quoted in an error. */
const maxShownChars = 200;

/** The gRPC status codes that etcd returns. */
export const etcdCodes = {
  invalidArgument: 3,
  notFound: 5,
  permissionDenied: 7,
  failedPrecondition: 9,
  outOfRange: 11,
  unauthenticated: 16,
};

/** Status codes by which etcd rejects an auth token: it expired, users or roles changed, or auth was toggled. */
const staleTokenCodes: readonly number[] = [
  etcdCodes.unauthenticated,
  etcdCodes.invalidArgument,
  etcdCodes.failedPrecondition,
];

/** An error response from etcd. */
export class EtcdError extends Error {
  override readonly name = "EtcdError";
  readonly code: number;

  constructor(path: string, code: number, message: string) {
    super(`etcd request ${path} failed: ${message}`);
    this.code = code;
  }
}

/**
 * A client for the JSON gateway of etcd's v3 API. Keys and values are base64, 64-bit integers are decimal strings, and
 * fields with default values are omitted.
 */
export class EtcdClient {
  readonly #http: HttpClient;
  readonly #credentials: Credentials | undefined;
  #token: Promise<string | undefined> | undefined;

  constructor({ endpoints, tls, credentials, clock }: EtcdClientOptions) {
    this.#http = new HttpClient({
      endpoints,
      tls,
      clock,
      check: { method: "GET", path: "/version" },
      isWrongServer: isLearner,
    });
    this.#credentials = credentials;
  }

  /**
   * Makes a unary etcd call.
   *
   * @param failOverMs see {@link HttpRequest.failOverMs}
   * @throws RegistryRefusal (access denied), EtcdError (other errors), Error (no reply)
   */
  async call<T>(path: string, body: object, failOverMs?: number): Promise<T> {
    const headers = await this.#authorization();
    const token = this.#token;
    try {
      return await this.#call<T>(path, body, headers, failOverMs);
    } catch (error) {
      const isStale = error instanceof EtcdError && staleTokenCodes.includes(error.code);
      if (!isStale || this.#credentials === undefined) throw error;
      // A concurrent call may already have renewed the token.
      if (this.#token === token) this.#token = undefined;
      return this.#call<T>(path, body, await this.#authorization(), failOverMs);
    }
  }

  /** Yields the results of a streaming call until `signal` aborts. */
  async *stream<T>(path: string, body: object, signal: AbortSignal): AsyncGenerator<T, void, undefined> {
    const headers = { ...(await this.#authorization()), ...hasLeader };
    for await (const line of this.#http.lines(post(path, body, headers), signal)) {
      if (line === "") continue;
      const answer = JSON.parse(line) as { result?: T } & Failure;
      if (answer.result === undefined) throw toError(path, answer);
      yield answer.result;
    }
  }

  close(): void {
    this.#http.close();
  }

  async #call<T>(path: string, body: object, headers: Record<string, string>, failOverMs?: number): Promise<T> {
    const { status, text } = await this.#http.request({ ...post(path, body, headers), failOverMs });
    if (status === 200) return JSON.parse(text) as T;
    throw toError(path, readFailure(text, status));
  }

  async #authorization(): Promise<Record<string, string>> {
    const credentials = this.#credentials;
    if (credentials === undefined) return {};
    this.#token ??= this.#authenticate(credentials);
    try {
      const token = await this.#token;
      return token === undefined ? {} : { authorization: token };
    } catch (error) {
      this.#token = undefined;
      throw error;
    }
  }

  async #authenticate({ user, password }: Credentials): Promise<string | undefined> {
    try {
      const body = { name: user, password: await password() };
      return (await this.#call<{ token: string }>("/v3/auth/authenticate", body, {})).token;
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      // Authentication is not enabled, so no token is needed.
      if (error.code === etcdCodes.failedPrecondition) return undefined;
      // Any other error, such as a leader election or a timeout, says nothing about the credentials.
      if (error.code !== etcdCodes.invalidArgument && error.code !== etcdCodes.unauthenticated) throw error;
      throw new RegistryRefusal(`${error.message} (user "${user}")`, { cause: error });
    }
  }
}

/** An etcd error body: 3.4 sets both strings, 3.5 only `message`. Streaming calls nest the error in `error`. */
interface Failure {
  readonly error?: string | Failure | undefined;
  readonly message?: string;
  readonly code?: number;
  /** The gRPC status code in streaming responses of etcd before 3.6. Other responses call it `code`. */
  readonly grpc_code?: number;
}

function post(path: string, body: object, headers: Record<string, string>): HttpRequest {
  return {
    method: "POST",
    path,
    headers: { ...headers, "content-type": "application/json" },
    body: JSON.stringify(body),
  };
}

/**
 * Whether the response is from a learner, a member that only replicates. Its status code depends on etcd's version and is
 * shared with other errors, so etcd's own client compares the message too.
 */
function isLearner({ status, text }: HttpResponse): boolean {
  return status !== 200 && text.includes("rpc not supported for learner");
}

/** Parses an error body. Some errors, notably from proxies, are plain text or HTML. */
function readFailure(text: string, status: number): Failure {
  try {
    return JSON.parse(text) as Failure;
  } catch {
    return { message: `HTTP status ${status}: ${text.slice(0, maxShownChars).trim()}` };
  }
}

function toError(path: string, { message, error, grpc_code = 0, code = grpc_code }: Failure): Error {
  if (typeof error === "object") return toError(path, error);
  const failure = new EtcdError(path, code, message ?? error ?? "no error message");
  if (code !== etcdCodes.permissionDenied) return failure;
  return new RegistryRefusal(failure.message, { cause: failure });
}
