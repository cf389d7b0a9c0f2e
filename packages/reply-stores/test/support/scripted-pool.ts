import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { Pool } from "pg";

type Step =
  "findTable" | "createTable" | "open" | "prune" | "insert" | "session" | "setRole" | "update" | "read" | "close";

/** The queries of `postgresReplyStore`. Any other statement is known by its text. */
export const steps: Readonly<Record<Step, RegExp>> = {
  findTable: /^SELECT format\(.* = to_regclass\('pipit_reply'\)$/s,
  // Servers of all releases must take the same lock.
  createTable: /^SELECT pg_advisory_xact_lock\(7263513\);\s+CREATE TABLE IF NOT EXISTS pipit_reply /,
  open: /SET LOCAL idle_in_transaction_session_timeout = (\d+); SET LOCAL lock_timeout = (\d+); DECLARE /,
  prune: /^DELETE FROM app\.pipit_reply /,
  insert: /^INSERT INTO app\.pipit_reply /,
  session: /^SELECT current_setting\('role'\) AS role, .* AS "readOnly"$/,
  setRole: /^SELECT set_config\('role', \$1, true\)$/,
  update: /^UPDATE app\.pipit_reply /,
  read: /^SELECT call, digest, error, body FROM app\.pipit_reply /,
  close: /^CLOSE /,
};

/** By step, a function that returns the members of its result, or undefined for the usual ones. */
export type Answers = Record<string, (() => unknown) | undefined>;

/** The answer of a step that finds these rows. */
export function rows(...found: object[]): () => object {
  return () => ({ rowCount: found.length, rows: found });
}

const usualRows: Readonly<Record<string, object[]>> = {
  findTable: [{ name: "app.pipit_reply", isNarrow: false }],
  open: [{ role: "none", lockTimeout: "0" }],
  session: [{ role: "none", readOnly: "off" }],
};

interface SentQuery {
  readonly step: string;
  readonly text: string;
  readonly values: unknown[] | undefined;
}

/** The result of {@link scriptedPool}. */
export interface ScriptedPool {
  readonly pool: Pool;
  readonly answers: Answers;
  /** The connections that were closed. */
  readonly closed: readonly object[];
  /** Returns the steps since the last call of this function. */
  readonly takeSteps: () => string[];
  /** Returns the last query of a step. */
  readonly last: (step: string) => SentQuery;
}

/** A pool of `pg` with two connections, which answer as for a new call unless `answers` says otherwise. */
export function scriptedPool(answers: Answers = {}): ScriptedPool {
  const sent: SentQuery[] = [];
  const closed: object[] = [];
  class Client extends EventEmitter {
    readonly _queryable = true;
    #status = "I";

    getTransactionStatus(): string {
      return this.#status;
    }

    connect(callback: () => void): void {
      queueMicrotask(callback);
    }

    end(callback = (): void => {}): void {
      closed.push(this);
      queueMicrotask(callback);
    }

    async query(text: string, values?: unknown[]): Promise<object> {
      const [step = text] = Object.entries(steps).find(([, pattern]) => pattern.test(text)) ?? [];
      sent.push({ step, text, values });
      let answer: object | undefined;
      try {
        answer = (await answers[step]?.()) as object | undefined;
      } catch (error) {
        this.#status = "E";
        throw error;
      }
      this.#status = { BEGIN: "T", COMMIT: "I", ROLLBACK: "I" }[step] ?? this.#status;
      const result = { command: step, rowCount: 1, rows: usualRows[step] ?? [], ...answer };
      return step === "open" ? [result] : result;
    }
  }
  return {
    pool: new Pool({ max: 2, idleTimeoutMillis: 0, Client: Client as never }),
    answers,
    closed,
    takeSteps: () => sent.splice(0).map(({ step }) => step),
    last: (step) => sent.findLast((each) => each.step === step) ?? assert.fail(step),
  };
}
