import { RegistryRefusal } from "../driver/index.ts";
import { HttpClient, type HttpClientOptions } from "../remote/http-client.ts";
import type { Credentials } from "../remote/secrets.ts";
import type { Clock } from "@pipit/registry";

/** The share of a token's lifetime after which it is renewed. */
const renewalShare = 0.9;
/** Some releases of Nacos reject credentials with the status 500, which only the text tells from a server's failure. */
const wrongCredentials = /\buser\b.{0,100}\bnot (?:found|exist)|unknown user|bad credentials/i;

/** Logs in to Nacos, which is possible only over HTTP, and caches the access token. */
export class NacosLogin {
  readonly #http: HttpClient;
  readonly #serverCount: number;
  readonly #credentials: Credentials;
  readonly #clock: Clock;
  #token: string | undefined;
  #renewAtMs = 0;
  #isClosed = false;
  #loggingIn: Promise<string> | undefined;

  constructor(options: HttpClientOptions, credentials: Credentials) {
    this.#http = new HttpClient(options);
    this.#serverCount = options.endpoints.length;
    this.#credentials = credentials;
    this.#clock = options.clock;
  }

  /**
   * Returns a valid token.
   *
   * @param rejected a token that Nacos has rejected
   * @throws RegistryRefusal if Nacos rejects the credentials
   */
  async token(rejected?: string): Promise<string> {
    if (this.#token !== undefined && this.#token !== rejected && this.#clock.now() < this.#renewAtMs)
      return this.#token;
    this.#loggingIn ??= this.#logIn().finally(() => (this.#loggingIn = undefined));
    return this.#loggingIn;
  }

  close(): void {
    this.#isClosed = true;
    this.#http.close();
  }

  /** Tries each server once. The HTTP client moves to the next one after a failure. */
  async #logIn(): Promise<string> {
    for (let left = this.#serverCount - 1; ; left--) {
      try {
        return await this.#requestToken();
      } catch (error) {
        if (left === 0 || this.#isClosed || error instanceof RegistryRefusal) throw error;
      }
    }
  }

  async #requestToken(): Promise<string> {
    const { user, password } = this.#credentials;
    const request = {
      method: "POST",
      path: "/nacos/v1/auth/users/login",
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: new URLSearchParams({ username: user, password: await password() }).toString(),
    } as const;
    const { status, text } = await this.#http.request(request).catch(explainPlainPort);
    // The response is not quoted, because an error page may repeat the request.
    const failure = `Login of user "${user}" failed with HTTP status ${status}`;
    if (status === 401 || status === 403) throw new RegistryRefusal(failure);
    if (status === 500) {
      if (wrongCredentials.test(text)) throw new RegistryRefusal(`${failure}: wrong user or password`);
      throw new Error(`${failure}, which may also mean a wrong user or password`);
    }
    if (status !== 200) throw new Error(failure);
    const { accessToken, tokenTtl } = JSON.parse(text) as { accessToken?: unknown; tokenTtl?: number };
    if (typeof accessToken !== "string") throw new Error(`Login of user "${user}" returned no access token`);
    this.#token = accessToken;
    this.#renewAtMs = this.#clock.now() + (tokenTtl ?? Number.POSITIVE_INFINITY) * 1000 * renewalShare;
    return accessToken;
  }
}

/** Rethrows a request's error, with advice if the TLS handshake failed. */
function explainPlainPort(cause: NodeJS.ErrnoException): never {
  if (cause.code !== "EPROTO") throw cause;
  const advice = "Nacos's own TLS covers only its gRPC port; see the option loginUrls";
  throw new Error(`The TLS handshake of the login failed (${cause.message.trim()}). ${advice}`, { cause });
}
