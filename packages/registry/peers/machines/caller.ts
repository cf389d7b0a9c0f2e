import { EventEmitter, once } from "node:events";
import { createClient, type Registry } from "pipit";
import { type DocumentedProgram, Shop } from "./documented-program.ts";

const callsPerSecond = 100;

/** Calls the shop as its gateway, a hundred times a second, and counts what fails. */
export class Caller {
  readonly #registry: Registry;
  readonly #client: ReturnType<typeof createClient>;
  readonly #running = new Set<Promise<void>>();
  readonly #timer: NodeJS.Timeout;
  readonly #replies = new EventEmitter();
  #calls = 0;
  #errors: unknown[] = [];

  constructor(program: DocumentedProgram, registry: Registry) {
    this.#registry = registry;
    this.#client = createClient({ target: { registry }, ...program.asGateway() });
    this.#timer = setInterval(() => this.#call(), 1_000 / callsPerSecond);
  }

  /** Waits for the next reply from the server with this `HOSTNAME`. */
  async untilAnsweredBy(hostName: string, signal: AbortSignal): Promise<void> {
    await once(this.#replies, `ACME ${hostName}`, { signal });
  }

  /** Waits for the calls that run, and returns the errors so far. */
  async errors(): Promise<unknown[]> {
    await Promise.all(this.#running);
    return [...this.#errors];
  }

  /** Waits for the calls that run, and closes the registry. */
  async stop(): Promise<{ calls: number; failed: number; text: string; firstError: string }> {
    clearInterval(this.#timer);
    await Promise.all(this.#running);
    await this.#client.close();
    await this.#registry.close();
    const [calls, failed] = [this.#calls, this.#errors.length];
    const firstError = failed === 0 ? "" : String(this.#errors[0]);
    return { calls, failed, text: `${failed} of ${calls} calls failed ${firstError}`, firstError };
  }

  #call(): void {
    this.#calls += 1;
    const call = this.#client.call(Shop.methods.product, "ACME").then(
      (reply) => void this.#replies.emit(reply),
      (error: unknown) => void this.#errors.push(error),
    );
    this.#running.add(call);
    void call.finally(() => this.#running.delete(call));
  }
}
