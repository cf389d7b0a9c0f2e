// VitePress sends these functions to the browser as text, so they use no outer name.

/** How MiniSearch indexes and ranks the sections of the site. `test/e2e/install/site.test.ts` scores it. */
export const miniSearch = {
  options: {
    // "Next.js" is also indexed as "nextjs".
    tokenize: (text: string): string[] => text.replace(/\b(\w+)[.-]js\b/g, "$& $1js").match(/[\p{L}\p{N}]+/gu) ?? [],
    // The stem lets "retry" find "retries" and "retried". The whole word is kept for queries that are partly typed.
    // "Installation" and "cancellation" are also indexed by their verbs' stems.
    processTerm: (term: string): string[] => {
      const word = term.toLowerCase();
      return [...new Set([word, word.replace(/(?<=.{4})(?:ie[sd]?|y?ing|y|e[sd]?|(?<![sj])s|(?<=ll)ation)$/, "")])];
    },
  },
  searchOptions: {
    // A query uses only the same stem, so that each of its words counts once.
    processTerm: (term: string): string =>
      term.toLowerCase().replace(/(?<=.{4})(?:ie[sd]?|y?ing|y|e[sd]?|(?<![sj])s)$/, ""),
    // Short terms get no fuzzy matching, which would find "gRPC" for "tRPC" and "NestJS" for "nextjs".
    fuzzy: (term: string): number | false => (term.length > 6 ? 0.2 : false),
    boost: { title: 4, text: 1, titles: 1 },
    // Guides rank above examples and reference pages, and a guide's introduction ranks above its other sections.
    // The doc comments of `reference-details` rank with the guides, because no other page has their facts.
    boostDocument: (id: string, _term: string, section?: { titles?: readonly string[] }): number => {
      const reference =
        /^\/(?:reference\.html|apps(?!\/demo\/)|examples|libs|packages|CONTRIBUTING|docs\/(?:options|decisions|glossary|benchmarks|maintaining|spec|#))/;
      if (reference.test(id)) return 0.3;
      // A page of detailed rules ranks below the guide that introduces its topic.
      if (id.includes("-rules.html")) return 0.85;
      return section?.titles?.length === 0 ? 1.3 : 1;
    },
  },
};
