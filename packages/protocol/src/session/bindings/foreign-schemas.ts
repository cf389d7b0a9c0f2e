import { RpcError, type SessionLimits } from "@pipit/core";
import type { KnownSchema } from "./known-schema.ts";

/** What bindings are made with. */
export interface BindingOptions {
  readonly limits: SessionLimits;
  readonly schemas: SchemaPool;
}

/** Most bytes of {@link SchemaPool}: what sixteen connections with contracts of their own may have by default. */
const mostProcessBytes = 16 * 1024 * 1024;

/** The different schemas that all connections of a process hold for their peers. */
export class SchemaPool {
  /** How many connections hold each. */
  readonly #holders = new Map<KnownSchema, number>();
  #bytes = 0;

  /** @throws RpcError when there are too many bytes of them; then none is added */
  add(schemas: Iterable<KnownSchema>): void {
    const total = this.#bytes + totalBytes([...schemas].filter((schema) => !this.#holders.has(schema)));
    if (total > mostProcessBytes) {
      const text = `${total} bytes of schemas that differ from this side's, on all connections: at most ${mostProcessBytes} are taken`;
      throw new RpcError("resource_exhausted", text, { handled: "no" });
    }
    this.#bytes = total;
    for (const schema of schemas) this.#holders.set(schema, (this.#holders.get(schema) ?? 0) + 1);
  }

  remove(schemas: Iterable<KnownSchema>): void {
    for (const schema of schemas) {
      const holders = (this.#holders.get(schema) ?? 0) - 1;
      if (holders > 0) this.#holders.set(schema, holders);
      else if (this.#holders.delete(schema)) this.#bytes -= schema.bytes.length;
    }
  }
}

/**
 * Bounds the schemas of a peer that differ from ours, per connection: they cost time to compare and memory to keep. Equal ones count once,
 * as they are kept once.
 */
export class ForeignSchemas {
  readonly #mostBytes: number;
  readonly #pool: SchemaPool;
  readonly #counted = new Set<KnownSchema>();
  #bytes = 0;

  constructor(mostBytes: number, pool: SchemaPool) {
    this.#mostBytes = mostBytes;
    this.#pool = pool;
  }

  /** Counts the schemas of a method that is being bound. @throws RpcError when there are too many bytes of them; then none is counted */
  take(schemas: Iterable<KnownSchema>): void {
    const fresh = new Set([...schemas].filter((schema) => !this.#counted.has(schema)));
    const total = this.#bytes + totalBytes(fresh);
    if (total > this.#mostBytes) {
      const bound = `at most ${this.#mostBytes} are taken on a connection (limits.maxForeignSchemaBytes)`;
      const text = `${total} bytes of schemas that differ from this side's: ${bound}`;
      throw new RpcError("resource_exhausted", text, { handled: "no" });
    }
    this.#pool.add(fresh);
    this.#bytes = total;
    for (const schema of fresh) this.#counted.add(schema);
  }

  /** The connection has ended. */
  close(): void {
    this.#pool.remove(this.#counted);
    this.#counted.clear();
  }
}

/** What a client accepts that has not said otherwise. It counts the schemas of each method, also equal ones. */
const unsaidLimitBytes = 256 * 1024;

/**
 * Counts the schemas that a server has told its client, as the client does: what the client would not take, it could not read the replies
 * of, so such a method must be refused before a handler runs (wire protocol, section "Binding").
 */
export class ToldSchemas {
  readonly #told = new Set<KnownSchema>();
  #bytes = 0;
  /** The same with equal schemas counted each time. */
  #repeatedBytes = 0;
  #mostBytes: number | undefined;

  /** The client has said how many bytes it takes, and that equal schemas count once. */
  onLimit(mostBytes: number): void {
    this.#mostBytes = mostBytes;
  }

  /** @throws RpcError when the client would not take these schemas too; then none is counted */
  take(schemas: readonly KnownSchema[]): void {
    const bytes = this.#bytes + totalBytes(new Set(schemas.filter((schema) => !this.#told.has(schema))));
    const repeatedBytes = this.#repeatedBytes + totalBytes(schemas);
    const [total, most] = this.#mostBytes === undefined ? [repeatedBytes, unsaidLimitBytes] : [bytes, this.#mostBytes];
    if (total > most) {
      const bound = `at most ${most} on a connection (limits.maxForeignSchemaBytes)`;
      const text = `${total} bytes of schemas of this server that differ from the caller's, which takes ${bound}`;
      throw new RpcError("resource_exhausted", text, { handled: "no" });
    }
    this.#bytes = bytes;
    this.#repeatedBytes = repeatedBytes;
    for (const schema of schemas) this.#told.add(schema);
  }
}

function totalBytes(schemas: Iterable<KnownSchema>): number {
  let total = 0;
  for (const { bytes } of schemas) total += bytes.length;
  return total;
}
