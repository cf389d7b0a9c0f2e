import { RegistryRefusal } from "../driver/index.ts";
import type { HttpClient } from "../remote/http-client.ts";
import type { Credentials } from "../remote/secrets.ts";
import type { Clock } from "../system/clock.ts";

/** The share of a token's lifetime after which it is renewed. */
const renewalShare = 0.9;

/** Logs in to Nacos, which is possible only over HTTP, and caches the access token. */
export class NacosLogin {
  readonly #http: HttpClient;
  readonly #credentials: Credentials;
  readonly #clock: Clock;
  #token: string | undefined;
  #renewAtMs = 0;
  #loggingIn: Promise<string> | undefined;

  constructor(http: HttpClient, credentials: Credentials, clock: Clock) {
    this.#http = http;
    this.#credentials = credentials;
    this.#clock = clock;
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
    this.#http.close();
  }

  async #logIn(): Promise<string> {
    const { user, password } = this.#credentials;
    const { status, text } = await this.#http.request({
      method: "POST",
      path: "/nacos/v1/auth/users/login",
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: new URLSearchParams({ username: user, password: await password() }).toString(),
    });
    // The response is not quoted, because an error page may repeat the request.
    const failure = `Login of user "${user}" failed with HTTP status ${status}`;
    if (status === 401 || status === 403) throw new RegistryRefusal(failure);
    if (status !== 200) throw new Error(failure);
    const { accessToken, tokenTtl } = JSON.parse(text) as { accessToken?: unknown; tokenTtl?: number };
    if (typeof accessToken !== "string") throw new Error(`Login of user "${user}" returned no access token`);
    this.#token = accessToken;
    this.#renewAtMs = this.#clock.now() + (tokenTtl ?? Number.POSITIVE_INFINITY) * 1000 * renewalShare;
    return accessToken;
  }
}
