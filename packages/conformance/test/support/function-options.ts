import { readdirSync, readFileSync } from "node:fs";

const packagesFolder = new URL("../../../", import.meta.url);
/** The other packages serve only tests. */
const packages = readdirSync(packagesFolder).filter((name) => !["conformance", "simulation"].includes(name));

/** TypeScript's own words and types of data. */
const language = `string number bigint boolean undefined null never unknown object true false readonly in extends typeof as const
  Readonly Record Partial Pick Omit ReadonlyMap ReadonlySet Uint8Array Date RegExp URL`;
/** Their functions have nothing to do with who runs them. */
const tools = "AbortSignal AnyCodec BalancerRandom CallContext Clock Compression GossipRandom HasDef Pool Random";
/** Implemented by Pipit itself. */
const ours = "CallAcceptor CallDurations ConnectionHandler Metadata MetadataInit Method Proto Service";
/** These hold no function of the user: the first takes only `thriftHttp()`, and Pipit sets the others itself. */
const ownValues = new Set(["HttpHandlerOptions.thrift", "ByteConnectOptions.onLookup", "ConnectOptions.awaitsLookup"]);
/** Options that Pipit itself gives, to a wire. */
const ownOptions = new Set(["ServeOptions"]);
const plain = new Set(`${language} ${tools} ${ours}`.split(/\s+/));

const sources = packages.map((name) => {
  const folder = new URL(`${name}/src/`, packagesFolder);
  return (readdirSync(folder, { recursive: true }) as string[])
    .filter((file) => /(?<!\.test)\.ts$/.test(file))
    .map((file) => ({ file, text: readFileSync(new URL(file, folder), "utf8") }));
});

/** The declarations of each type's name, in all packages. One ends at the next line that starts with a word. */
const declarations = Map.groupBy(
  sources
    .flat()
    .flatMap(({ text }) => [
      ...text.matchAll(/^(?:\w+ )*(?:interface|type|class|const) ([A-Z]\w*)(.*(?:\n(?!\w).*)*)/gm),
    ]),
  ([, name]) => name,
);

/**
 * The options that are functions or hold some, such as `CallOptions.onEnd`: of every interface `…Options` that a package exports. Expects the layout
 * of our formatter.
 */
export function functionOptions(): string[] {
  const found: string[] = [];
  for (const files of sources) {
    const exported = files
      .filter(({ file }) => /(^|[\\/])index\.ts$/.test(file))
      .map(({ text }) => text)
      .join("\n");
    for (const { text } of files) {
      for (const [, options = "", body = ""] of text.matchAll(
        /^export interface (\w+Options)\b[^\n]*\{\n([\s\S]*?)\n\}/gm,
      )) {
        if (ownOptions.has(options) || !new RegExp(`\\b${options}\\b`).test(exported)) continue;
        for (const [, option = "", type = ""] of body.matchAll(/^ {2}(?:readonly )?(\w+)\??(?=[:(])([\s\S]*?);$/gm)) {
          if (/^: \(?\(\) => number\b/.test(type)) continue; // a clock
          if (mayHoldFunction(type) && !ownValues.has(`${options}.${option}`)) found.push(`${options}.${option}`);
        }
      }
    }
  }
  return found.sort();
}

/** Follows each name to its declarations. A name without one, such as a type of Node, counts as a function. */
function mayHoldFunction(type: string, seen = new Set<string>()): boolean {
  const code = type.replaceAll(/"[^"\n]*"|\/\*[\s\S]*?\*\/|\/\/.*/g, "");
  if (/=>|\):/.test(code)) return true;
  // Keys, names of fields and type parameters say nothing about the value.
  const words =
    code.replaceAll(/keyof (?:typeof )?\w+|\b\w+\??:|\b(?:[A-Z]|Name)\b/g, "").match(/\b[A-Za-z]\w*/g) ?? [];
  return words.some((word) => {
    if (plain.has(word) || word.endsWith("Options") || seen.has(word)) return false;
    seen.add(word);
    return declarations.get(word)?.some(([, , body = ""]) => mayHoldFunction(body, seen)) ?? true;
  });
}
