import type { SecureContext, SecureContextOptions } from "node:tls";
import type { AsyncScope, Clock } from "@pipit/core";
import { isPrintableError, keepScope, messageOf } from "@pipit/core/internal";
import { builtin } from "../support/builtin.ts";
import { certificateHost } from "../support/host-name.ts";
import type { Pem, PemSource, TlsOptions } from "./tls-options.ts";

/**
 * The functions that give certificates are called at most this often, in milliseconds, so that a burst of connections does not read the
 * same files again and again.
 */
const minReloadIntervalMs = 1_000;

/** New connections wait at most this long for a reload, in milliseconds. Then they use the earlier certificates. */
const reloadWaitMs = 2_000;

/** Functions that have not settled are called again after this time, in milliseconds: they may never settle. */
const retryMs = 30_000;

/** A certificate with its key and authorities, ready for use. */
export interface TlsMaterial {
  readonly context: SecureContext;
  /** The options that the context was created from, for APIs that create their own. */
  readonly options: SecureContextOptions;
}

/** All certificates of one end. */
export interface TlsContexts {
  readonly main: TlsMaterial;
  /** By the host name that a client asks for (SNI), as {@link certificateHost} writes it. */
  readonly named: ReadonlyMap<string, TlsMaterial>;
}

/** Loads certificates. If the options have functions for them, it loads them again from time to time. */
export class TlsContextCache {
  readonly #options: TlsOptions;
  readonly #clock: Clock;
  /** Where the functions of the options run: not in the context of the call that needs a connection. */
  readonly #home: AsyncScope = keepScope();
  /** Must not throw. */
  readonly #onReloadError: (error: Error) => void;
  readonly #hasFunctions: boolean;
  #current: TlsContexts | undefined;
  #loadedAtMs = 0;
  #loadStartedAtMs = 0;
  /** The load in progress, which all callers wait for. */
  #loading: Promise<TlsContexts> | undefined;
  /** Contexts by their PEM text, so that unchanged text keeps its context. */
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
   * The current certificates. If a reload fails or takes too long, this reports it and gives the earlier ones. A load that takes very long
   * is started again.
   *
   * @throws The error of the first load: from a function, or from OpenSSL about the PEM text
   */
  get(): TlsContexts | Promise<TlsContexts> {
    const nowMs = this.#clock.now();
    const isFresh = !this.#hasFunctions || nowMs - this.#loadedAtMs < minReloadIntervalMs;
    if (this.#current !== undefined && isFresh) return this.#current;
    if (this.#loading === undefined || nowMs - this.#loadStartedAtMs >= retryMs) {
      this.#loadStartedAtMs = nowMs;
      this.#loading = this.#current === undefined ? this.#loadAtHome() : this.#reload(this.#current);
    }
    return this.#loading;
  }

  #reload(earlier: TlsContexts): Promise<TlsContexts> {
    return new Promise((resolve) => {
      const keepEarlier = (): void => {
        this.#onReloadError(
          new Error(`The functions of cert, key, ca or names gave nothing within ${reloadWaitMs} ms`),
        );
        resolve(earlier);
      };
      const cancel = this.#clock.after(reloadWaitMs, keepEarlier, { background: true });
      void this.#loadAtHome().then(resolve).finally(cancel);
    });
  }

  #loadAtHome(): Promise<TlsContexts> {
    return this.#home.runInAsyncScope(this.#load, this);
  }

  async #load(): Promise<TlsContexts> {
    const startedAtMs = this.#loadStartedAtMs;
    try {
      const { names = {}, ca, requestClientCert = false } = this.#options;
      const authorities = await textOf("ca", ca);
      if (authorities === undefined && requestClientCert !== false) {
        // Node would accept client certificates of every authority that comes with it.
        throw new TypeError("Option tls.ca: the function gave no certificate, which requestClientCert needs");
      }
      const used = new Map<string, TlsMaterial>();
      const named = new Map<string, TlsMaterial>();
      for (const [name, identity] of Object.entries(names)) {
        named.set(certificateHost(name), await this.#material(identity, authorities, used));
      }
      const main = await this.#material(this.#options, authorities, used);
      // A load that began later has finished first: this one is outdated.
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
    const options = withoutUndefined({ cert, key, ca, passphrase: identity.passphrase, minVersion });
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
  // OpenSSL ignores text that is not PEM, and would then trust no authority. The message does not show the text, which may be a secret.
  if (!text.includes("-----BEGIN ")) {
    throw new TypeError(
      `Option tls.${option}: expected PEM text (-----BEGIN …), as the file has it, not the file's name`,
    );
  }
  return text;
}

function joinPem(pem: Pem): string {
  const parts = typeof pem === "string" || pem instanceof Uint8Array ? [pem] : pem;
  return parts.map((part) => (typeof part === "string" ? part : Buffer.from(part).toString("latin1"))).join("\n");
}

type Defined<T> = { [K in keyof T]: Exclude<T[K], undefined> };

function withoutUndefined<T extends object>(options: T): Partial<Defined<T>> {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Partial<Defined<T>>;
}
