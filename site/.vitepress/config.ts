import { defineConfig } from "vitepress";
import { diffButtons } from "../diffs.ts";
import { anchorOf } from "../links.ts";
import { miniSearch } from "../search.ts";
import { sidebar } from "../sidebar.ts";

const linkOf = (file: string): string => `/${file.replace(/(^|\/)README\.md$/, "$1")}`;

// From 1,024 pixels, the column fits the examples' 80 characters. Tables use the rest of a wide window.
const wideLayout = `
html:root { --vp-layout-max-width: min(100vw, 1720px); --vp-code-font-size: 13px; }
#app .VPDoc .content-container { max-width: none; }
#app .vp-doc pre code { padding: 0 16px; }
@media (min-width: 960px) and (max-width: 1439px) {
  #app .VPDoc > .container > .content { padding-inline: 0; }
}`;

// A phone has no room for the three columns of the options, so each description goes below its option.
const stackedOptions = `
@media (max-width: 767px) {
  .options .vp-doc thead { display: none; }
  .options .vp-doc :is(tbody, tr, td) { display: block; }
  .options .vp-doc tr { padding: 8px 0; }
  .options .vp-doc td { border: 0; padding: 2px 8px; overflow-wrap: anywhere; }
  .options .vp-doc td:first-child { font-weight: 600; }
}`;

const [firstLabel, firstFile] = sidebar[0].pages[0];

/** Page settings that are kept out of the Markdown files, because GitHub would show them. */
const frontmatter: Readonly<Record<string, object>> = {
  "index.md": { prev: false, next: { text: firstLabel, link: linkOf(firstFile) } },
  "docs/options.md": { pageClass: "options" },
};

export default defineConfig({
  title: "Pipit",
  description: "Typed RPC for TypeScript services",
  srcDir: "content",
  srcExclude: ["public/**"],
  outDir: "dist",
  // VitePress does not know TypeDoc's pages. test/e2e/install/site.test.ts checks all links, with their anchors.
  ignoreDeadLinks: true,
  head: [
    ["link", { rel: "icon", href: "data:," }],
    ["style", {}, wideLayout + stackedOptions],
  ],
  transformPageData: (page) => ({ frontmatter: { ...page.frontmatter, ...frontmatter[page.relativePath] } }),
  markdown: {
    anchor: { slugify: anchorOf },
    codeTransformers: [diffButtons],
    languageAlias: { haproxy: "ini", hex: "ini", thrift: "proto" },
    // Vue would evaluate `{{ … }}` in code spans.
    config: (markdown) => {
      markdown.renderer.rules.code_inline = (tokens, i) =>
        `<code v-pre>${markdown.utils.escapeHtml(tokens[i].content)}</code>`;
    },
  },
  themeConfig: {
    nav: [
      { text: "Tutorial", link: "/docs/tutorial" },
      { text: "Options", link: "/docs/options" },
      { text: "API", link: "/reference" },
    ],
    sidebar: sidebar.map(({ title, pages }, index) => ({
      text: title,
      collapsed: index > 0,
      items: pages.map(([text, file]) => ({ text, link: linkOf(file) })),
    })),
    outline: [2, 3],
    search: { provider: "local", options: { detailedView: true, miniSearch } },
  },
});
