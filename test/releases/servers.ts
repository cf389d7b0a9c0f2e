import { type RegistryServers, startRegistryServers } from "./registry-servers.ts";
import { ReplyDatabase } from "./reply-database.ts";

/** The third-party servers in which releases store data. Each starts when it is first needed. */
export class Servers implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  #database: ReplyDatabase | undefined;
  #registries: RegistryServers | undefined;

  async database(): Promise<ReplyDatabase> {
    return (this.#database ??= this.#stack.use(await ReplyDatabase.start()));
  }

  async registries(): Promise<RegistryServers> {
    return (this.#registries ??= this.#stack.use(await startRegistryServers()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}
