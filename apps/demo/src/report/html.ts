/** A table cell that is markup already. A string is always escaped. */
export interface Markup {
  readonly html: string;
}

/** Escapes text for HTML and SVG. */
export function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** A paragraph for each sentence, which gets its full stop here. */
export function paragraphs(sentences: readonly string[]): string {
  return sentences.map((sentence) => `<p>${escapeHtml(sentence)}.</p>`).join("");
}

/** A table without the columns that are empty in every row. */
export function table(
  className: string,
  headings: readonly string[],
  rows: readonly (readonly (string | Markup)[])[],
): string {
  const isUsed = headings.map((_, column) => rows.some((row) => row[column] !== ""));
  const tableRow = (tag: string, row: readonly (string | Markup)[]): string => {
    const cells = row
      .filter((_, column) => isUsed[column])
      .map((cell) => `<${tag}>${typeof cell === "string" ? escapeHtml(cell) : cell.html}</${tag}>`);
    return `<tr>${cells.join("")}</tr>`;
  };
  const body = rows.map((row) => tableRow("td", row)).join("\n");
  return `<table class="${className}"><thead>${tableRow("th", headings)}</thead><tbody>${body}</tbody></table>`;
}
