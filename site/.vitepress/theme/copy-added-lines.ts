/** How long a button shows that it has copied, in milliseconds. */
const confirmMs = 2000;

/** Handles a click on a button of `site/diffs.ts`: copies the run of added lines that starts there, without their `+`. */
export async function copyAddedLines({ target }: MouseEvent): Promise<void> {
  if (!(target instanceof HTMLElement) || !target.matches("button.copy-added")) return;
  let text = "";
  for (
    let line: Element | null = target.parentElement;
    line?.textContent.startsWith("+");
    line = line.nextElementSibling
  ) {
    text += `${line.textContent.slice(1)}\n`;
  }
  await navigator.clipboard.writeText(text);
  target.classList.add("copied");
  setTimeout(() => target.classList.remove("copied"), confirmMs);
}
