import { defineConfig } from "vitepress";
import { anchorOf } from "../../scripts/support/links.ts";
import { miniSearch } from "../search.ts";
import { sidebar } from "../sidebar.ts";

const linkOf = (file: string): string => `/${file.replace(/(^|\/)README\.md$/, "$1")}`;

// Examples have lines of up to 120 characters, and the default column shows about 80.
// The rest of a wrapped line is indented, so that it does not look like another command.
const wideLayout = `
html:root { --vp-layout-max-width: 1720px; --vp-code-font-size: 13px; }
#app .VPDoc .content-container { max-width: none; }
@media (min-width: 960px) {
  #app .vp-doc pre code { white-space: pre-wrap; }
  #app .vp-doc pre .line { display: inline-block; vertical-align: top; padding-left: 8ch; text-indent: -8ch; }
}`;

export default defineConfig({
  title: "Pipit",
  description: "Typed RPC for TypeScript services",
  srcDir: "content",
  srcExclude: ["public/**"],
  outDir: "dist",
  // VitePress does not know TypeDoc's pages. `npm run test:docs` checks all links, with their anchors.
  ignoreDeadLinks: true,
  head: [
    ["link", { rel: "icon", href: "data:," }],
    ["style", {}, wideLayout],
  ],
  markdown: {
    anchor: { slugify: anchorOf },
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
    sidebar: sidebar.map(({ title, pages }) => ({
      text: title,
      collapsed: false,
      items: pages.map(([text, file]) => ({ text, link: linkOf(file) })),
    })),
    outline: [2, 3],
    search: { provider: "local", options: { detailedView: true, miniSearch } },
  },
});
