import { readdirSync, readFileSync } from "node:fs";

const packagesFolder = new URL("../../../", import.meta.url);
/** The other packages serve only tests. */
const packages = readdirSync(packagesFolder).filter((name) => !["conformance", "simulation"].includes(name));

/** Types of options that hold no function. */
const data = `string number boolean undefined null unknown true false readonly in N Name Readonly Record Partial Uint8Array
  CallRecord Code Criticality E ErrorDetail GossipTiming Handled Idempotency Metadata MetadataInit ServerIdentity
  SessionLimits Signal Overload Proto ProtoSource ThriftSource P T V Omit object Method MethodOverrides Service Schema
  RuleName MethodMeta`;
/** Their functions have nothing to do with who runs them. */
const tools = "AbortSignal AnyCodec BalancerRandom CallContext Clock Compression GossipRandom HasDef Pool Random";
/** Implemented by Pipit itself. */
const ours = "CallAcceptor CallDurations ConnectionHandler";
/** These hold no function of the user: the first takes only `thriftHttp()`, and Pipit sets the others itself. */
const ownValues = new Set(["HttpHandlerOptions.thrift", "ByteConnectOptions.onLookup", "ConnectOptions.awaitsLookup"]);
/** Options that Pipit itself gives, to a wire. */
const ownOptions = new Set(["ServeOptions"]);
const plain = new Set(`${data} ${tools} ${ours}`.split(/\s+/));

/**
 * The options that are functions or hold some, such as `CallOptions.onEnd`: of every interface `…Options` that a package exports. Expects the layout
 * of our formatter.
 */
export function functionOptions(): string[] {
  const found: string[] = [];
  for (const name of packages) {
    const source = new URL(`${name}/src/`, packagesFolder);
    const files = (readdirSync(source, { recursive: true }) as string[]).filter((file) =>
      /(?<!\.test)\.ts$/.test(file),
    );
    const exported = files
      .filter((file) => /(^|[\\/])index\.ts$/.test(file))
      .map((file) => readFileSync(new URL(file, source), "utf8"))
      .join("\n");
    for (const file of files) {
      const text = readFileSync(new URL(file, source), "utf8");
      for (const [, options = "", body = ""] of text.matchAll(
        /^export interface (\w+Options)\b[^\n]*\{\n([\s\S]*?)\n\}/gm,
      )) {
        if (ownOptions.has(options) || !new RegExp(`\\b${options}\\b`).test(exported)) continue;
        for (const [, option = "", type = ""] of body.matchAll(/^ {2}(?:readonly )?(\w+)\??(?=[:(])([\s\S]*?);$/gm)) {
          if (mayHoldFunction(type) && !ownValues.has(`${options}.${option}`)) found.push(`${options}.${option}`);
        }
      }
    }
  }
  return found.sort();
}

function mayHoldFunction(type: string): boolean {
  if (/^: \(?\(\) => number\b/.test(type)) return false; // a clock
  if (type.startsWith("(") || type.includes("=>")) return true;
  const words =
    type
      .replaceAll(/"[^"]*"/g, "")
      .replaceAll(/\b\w+\??:/g, "")
      .match(/[A-Za-z]\w*/g) ?? [];
  return words.some((word) => !plain.has(word) && !word.endsWith("Options"));
}
