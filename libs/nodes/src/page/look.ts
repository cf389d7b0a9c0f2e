/* Types that the pages use too. They import nothing, as browsers have no Node. */

/** How a page shows a node. */
export interface NodeLook {
  readonly id: string;
  readonly look: "well" | "cut" | "frozen" | "starting" | "gone";
}

/** A line of what happened. */
export interface JournalLine {
  readonly atMs: number;
  readonly text: string;
}
