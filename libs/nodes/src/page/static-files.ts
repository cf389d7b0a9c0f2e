import { readdirSync, readFileSync } from "node:fs";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";

/** A file to serve. */
export interface StaticFile {
  readonly type: string;
  readonly body: Buffer;
}

const types: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
};

/** The files that the pages of all apps share. */
const shared = fileURLToPath(new URL("../../page/", import.meta.url));

/** A page, as its app describes it. */
export interface PageFiles {
  /** After "Pipit" in its title. */
  readonly name: string;
  readonly description: string;
  /** Its files: `main.html` is the content, and `nav.html` the links in the bar, if it has any. */
  readonly folder: URL;
  /** Files elsewhere, by URL path. */
  readonly others?: Readonly<Record<string, string>>;
}

/**
 * All files of a page by URL path, read once: its own, and those that all apps share, with their frame around its content at `/`. A request
 * only looks up a key in this table, so no path can reach another file.
 */
export function readPage({ name, description, folder, others = {} }: PageFiles): ReadonlyMap<string, StaticFile> {
  const files = new Map<string, StaticFile>();
  const add = (url: string, path: string): void => {
    const type = types[extname(path)];
    if (type !== undefined) files.set(url, { type, body: readFileSync(path) });
  };
  for (const from of [shared, fileURLToPath(folder)]) {
    for (const file of readdirSync(from)) add(`/${file}`, join(from, file));
  }
  for (const [url, path] of Object.entries(others)) add(url, path);

  const read = (url: string): string => String(files.get(url)?.body ?? "");
  const parts: Readonly<Record<string, string>> = {
    name,
    description,
    nav: read("/nav.html") || "<nav></nav>\n",
    main: read("/main.html"),
  };
  const text = read("/frame.html").replaceAll(/\{\{(\w+)\}\}/g, (_, part: string) => parts[part] ?? "");
  return files.set("/", { type: types[".html"] as string, body: Buffer.from(text) });
}
