import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { openPage, type Page } from "@pipit/nodes/browser";
import type { Order, PageState } from "./programs/contract.ts";

/** A user in Chromium, with all that the user's pages have seen. */
export class User {
  readonly name: string;
  #page: Page | undefined;
  #saved: { replies: Order[]; feed: Order[] } = { replies: [], feed: [] };

  constructor(name: string) {
    this.name = name;
  }

  /** Opens a page that goes on from the last {@link save}. */
  async open(t: TestContext, origin: string): Promise<void> {
    const { replies, feed } = this.#saved;
    const url = `${origin}/?user=${this.name}&cart=${replies.length + 1}&after=${feed.at(-1)?.id ?? 0}`;
    const { page, complaints } = await openPage(t, url, { ready: "h1" });
    assert.ok(await page.evaluate("globalThis.state !== undefined"), complaints.join("\n"));
    this.#page = page;
  }

  /** Keeps what the page has seen, before it is closed. */
  async save(): Promise<void> {
    this.#saved = await this.seen();
  }

  /** @throws AssertionError if the page has given up an order or its feed */
  async seen(): Promise<Pick<PageState, "replies" | "feed" | "feedRestarts">> {
    assert.ok(this.#page !== undefined);
    const { replies, feed, failures, feedRestarts } = await this.#page.evaluate<PageState>("state");
    assert.deepEqual(failures, [], `The page of ${this.name} has given up`);
    return { replies: [...this.#saved.replies, ...replies], feed: [...this.#saved.feed, ...feed], feedRestarts };
  }

  /** Makes this cart the last that the page orders. */
  async stopAfter(cart: number): Promise<void> {
    await this.#page?.evaluate(`state.lastCart = ${cart}`);
  }
}
