import type { MarkdownOptions } from "vitepress";

/**
 * Gives each run of added lines in a diff its own copy button, because each run goes to another place in the reader's file.
 * The theme handles the clicks, and hides the button that would copy the whole diff.
 */
export const diffButtons: NonNullable<MarkdownOptions["codeTransformers"]>[number] = {
  // VitePress's own transformers expect only text in a line, so this runs after them.
  root() {
    if (this.options.lang !== "diff") return;
    const isAdded = this.source.split("\n").map((line) => line.startsWith("+"));
    for (const [i, { children }] of this.lines.entries()) {
      if (!isAdded[i] || isAdded[i - 1]) continue;
      const properties = { type: "button", class: "copy-added", title: "Copy these added lines" };
      children.unshift({ type: "element", tagName: "button", properties, children: [] });
    }
  },
};
