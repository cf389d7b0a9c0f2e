import type { SecureContext, SecureContextOptions } from "node:tls";
import type { AsyncScope, Clock } from "@pipit/core";
import { certificateHost, isPrintableError, keepScope, messageOf } from "@pipit/core/internal";
import { builtin } from "../support/builtin.ts";
import type { Pem, PemSource, TlsOptions } from "./tls-options.ts";

/** Minimum interval between certificate reloads, so that a burst of connections does not reread the files. */
const minReloadIntervalMs = 1_000;

/** How long a new connection waits for a reload before it uses the previous certificates. */
const reloadWaitMs = 2_000;

/** Time after which a pending certificate load is started again, since its promise may never settle. */
const retryMs = 30_000;

/** A certificate, its key and the trusted CAs, loaded into a secure context. */
export interface TlsMaterial {
  readonly context: SecureContext;
  /** The options that the TLS context was created from, for Node APIs that create their own context. */
  readonly options: SecureContextOptions;
}

/** All certificates of a client or server. */
export interface TlsContexts {
  readonly main: TlsMaterial;
  /** Certificates by SNI host name, normalised by {@link certificateHost}. */
  readonly named: ReadonlyMap<string, TlsMaterial>;
}

/** Loads and caches certificates. Reloads them periodically if the options supply them through functions. */
export class TlsContextCache {
  readonly #options: TlsOptions;
  readonly #clock: Clock;
  /** The async context for the user's certificate functions, instead of that of the call that is connecting. */
  readonly #scope: AsyncScope = keepScope();
  /** Called when reloading the certificates fails or times out. Must not throw. */
  readonly #onReloadError: (error: Error) => void;
  readonly #hasFunctions: boolean;
  #current: TlsContexts | undefined;
  #loadedAtMs = 0;
  #loadStartedAtMs = 0;
  /** The certificate load in progress, which all new connections wait for. */
  #loading: Promise<TlsContexts> | undefined;
  /** TLS contexts by their PEM text, so that a reload reuses the context of an unchanged certificate. */
  #cache = new Map<string, TlsMaterial>();

  constructor(options: TlsOptions, clock: Clock, onReloadError: (error: Error) => void) {
    this.#options = options;
    this.#clock = clock;
    this.#onReloadError = onReloadError;
    const identities = [options, ...Object.values(options.names ?? {})];
    const sources = [options.ca, ...identities.flatMap(({ cert, key }) => [cert, key])];
    this.#hasFunctions = sources.some((source) => typeof source === "function");
  }

  /**
   * Returns the current certificates. If a reload fails or times out, reports it and returns the previous certificates.
   *
   * @throws The error of the first load, from a user's function or from OpenSSL
   */
  get(): TlsContexts | Promise<TlsContexts> {
    const nowMs = this.#clock.now();
    const isFresh = !this.#hasFunctions || nowMs - this.#loadedAtMs < minReloadIntervalMs;
    if (this.#current !== undefined && isFresh) return this.#current;
    if (this.#loading === undefined || nowMs - this.#loadStartedAtMs >= retryMs) {
      this.#loadStartedAtMs = nowMs;
      this.#loading = this.#current === undefined ? this.#loadInScope() : this.#reload(this.#current);
    }
    return this.#loading;
  }

  #reload(previous: TlsContexts): Promise<TlsContexts> {
    return new Promise((resolve) => {
      const keepPrevious = (): void => {
        this.#onReloadError(new Error(`Reloading the TLS certificates timed out after ${reloadWaitMs} ms`));
        resolve(previous);
      };
      const cancel = this.#clock.after(reloadWaitMs, keepPrevious, { background: true });
      void this.#loadInScope().then(resolve).finally(cancel);
    });
  }

  #loadInScope(): Promise<TlsContexts> {
    return this.#scope.runInAsyncScope(this.#load, this);
  }

  async #load(): Promise<TlsContexts> {
    const startedAtMs = this.#loadStartedAtMs;
    try {
      const { names = {}, ca, requestClientCert = false } = this.#options;
      const authorities = await textOf("ca", ca);
      if (authorities === undefined && requestClientCert !== false) {
        // Node would otherwise accept client certificates from all of its bundled public CAs.
        throw new TypeError("Option tls.ca: the function returned no certificate, but requestClientCert requires a CA");
      }
      const used = new Map<string, TlsMaterial>();
      const named = new Map<string, TlsMaterial>();
      for (const [name, identity] of Object.entries(names)) {
        named.set(certificateHost(name), await this.#material(identity, authorities, used));
      }
      const main = await this.#material(this.#options, authorities, used);
      // A newer load has already finished, so discard this result.
      if (this.#current !== undefined && this.#loadedAtMs > startedAtMs) return this.#current;
      this.#current = { main, named };
      this.#cache = used;
    } catch (error) {
      if (this.#current === undefined) throw error;
      this.#onReloadError(isPrintableError(error) ? error : new Error(messageOf(error)));
    } finally {
      this.#loading = undefined;
    }
    this.#loadedAtMs = this.#clock.now();
    return this.#current;
  }

  async #material(
    identity: Pick<TlsOptions, "cert" | "key" | "passphrase">,
    ca: string | undefined,
    used: Map<string, TlsMaterial>,
  ): Promise<TlsMaterial> {
    const { minVersion = "TLSv1.2" } = this.#options;
    const [cert, key] = await Promise.all([textOf("cert", identity.cert), textOf("key", identity.key)]);
    const options = { cert, key, ca, passphrase: identity.passphrase, minVersion };
    const cacheKey = JSON.stringify([cert, key, ca]);
    const material = this.#cache.get(cacheKey) ?? {
      context: builtin("node:tls").createSecureContext(options),
      options,
    };
    used.set(cacheKey, material);
    return material;
  }
}

async function textOf(option: string, source: PemSource | undefined): Promise<string | undefined> {
  const pem = typeof source === "function" ? await source() : source;
  if (pem === undefined) return undefined;
  const text = joinPem(pem);
  // OpenSSL would ignore non-PEM text and trust no CA. The message omits the text, which may be a secret.
  if (!text.includes("-----BEGIN ")) {
    throw new TypeError(
      `Option tls.${option}: expected PEM text (-----BEGIN …); pass the file's contents, not its path`,
    );
  }
  return text;
}

function joinPem(pem: Pem): string {
  const parts = typeof pem === "string" || pem instanceof Uint8Array ? [pem] : pem;
  return parts.map((part) => (typeof part === "string" ? part : Buffer.from(part).toString("latin1"))).join("\n");
}
