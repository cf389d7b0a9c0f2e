// The project layouts from which the installed command must load a contract.

/** Files by their path. Objects are written as JSON. */
export type Files = Readonly<Record<string, string | object>>;

/** The `type` in a project's package.json. */
export type PackageType = "module" | "commonjs" | "no type";

/** A way to write a module. Its `source` uses that way to compute `const value = "ok"`. */
export interface Feature {
  readonly source: string;
  readonly files?: Files;
  readonly compilerOptions?: object;
  /** The package types in which the feature is valid. Default: all. */
  readonly types?: readonly PackageType[];
}

/** A project whose contract has a method `ok`, or `ok0`, `ok1` and so on if it combines several features. */
export interface Layout {
  readonly name: string;
  readonly files: Files;
  readonly methods: readonly string[];
  /** The contract's module. Default: `api.ts`. */
  readonly entry?: string;
}

export const packageTypes: readonly PackageType[] = ["module", "commonjs", "no type"];

const exportsValue = 'export const value: string = "ok";';
const paths = { paths: { "@/*": ["./aliased/*"] } };

/** Each project links `@acme/NAME` in its node_modules to its folder `packages/NAME`, as a workspace does. */
export const workspacePackages: readonly string[] = ["esm", "typeless"];

export const features = {
  "plain TypeScript": { source: 'const value: string = "ok";' },
  "an import with .ts": importing("./with-ts.ts", { "with-ts.ts": exportsValue }),
  "an import with .js": importing("./with-js.js", { "with-js.ts": exportsValue }),
  "an import without an extension": importing("./bare", { "bare.ts": exportsValue }),
  "an import of a folder": importing("./folder", { "folder/index.ts": exportsValue }),
  "an import of .mts": importing("./esm.mjs", { "esm.mts": exportsValue }),
  "an import of .cts": importing("./cjs.cjs", { "cjs.cts": exportsValue }),
  "an import of .tsx": importing("./view.tsx", { "view.tsx": exportsValue }),
  paths: { ...importing("@/one", { "aliased/one.ts": exportsValue }), compilerOptions: paths },
  "paths with an alias that is no package name": {
    ...importing("@two", { "two.ts": exportsValue }),
    compilerOptions: { paths: { ...paths.paths, "@two": ["./two.ts"] } },
  },
  "a workspace's ES module source": workspace("esm", { type: "module", exports: "./src/index.ts" }),
  "a workspace's source without a type": workspace("typeless", { main: "./src/index.ts" }),
  "JSON with an import attribute": {
    source: 'import data from "./with.json" with { type: "json" }; const { value } = data;',
    files: { "with.json": { value: "ok" } },
  },
  "JSON without an import attribute": {
    source: 'import data from "./without.json"; const { value } = data;',
    files: { "without.json": { value: "ok" } },
  },
  "an enum": { source: 'enum Status { Ok = "ok" } const value = Status.Ok;' },
  "a parameter property": {
    source: 'class Box { constructor(readonly value: string) {} } const { value } = new Box("ok");',
  },
  "a standard decorator": {
    source: `let value = "";
      const named = (_: unknown, { name }: ClassMethodDecoratorContext) => void (value = String(name));
      class Entity { @named ok() {} }`,
  },
  "an experimental decorator": {
    source: `let value = "";
      const column = (_: object, name: string) => void (value = name);
      class Entity { @column ok?: string; }`,
    compilerOptions: { experimentalDecorators: true },
  },
  "a type that is imported without `type`": {
    source: 'import { Name } from "./types.ts"; const value: Name = "ok";',
    files: { "types.ts": "export type Name = string;" },
  },
  "a top-level await": { source: 'const value = await Promise.resolve("ok");', types: ["module"] },
  __dirname: { source: 'const value = __dirname && "ok";', types: ["commonjs", "no type"] },
} satisfies Record<string, Feature>;

export type FeatureName = keyof typeof features;

function importing(specifier: string, files: Files): Feature {
  return { source: `import { value } from "${specifier}";`, files };
}

function workspace(name: string, manifest: object): Feature {
  return importing(`@acme/${name}`, {
    [`packages/${name}/package.json`]: { name: `@acme/${name}`, ...manifest },
    [`packages/${name}/src/index.ts`]: 'export { value } from "./value";',
    [`packages/${name}/src/value.ts`]: exportsValue,
  });
}

/** The features that are valid with a package type. */
export function featuresOf(type: PackageType): FeatureName[] {
  const all: [string, Feature][] = Object.entries(features);
  return all.filter(([, { types = packageTypes }]) => types.includes(type)).map(([name]) => name as FeatureName);
}

export function manifestOf(type: PackageType): Files {
  return { "package.json": type === "no type" ? {} : { type } };
}

/** The source of a contract. Each of `names` is an expression for the name of a method. */
export function contractWith(...names: readonly string[]): string {
  return `
    import { service, string, unary } from "pipit";
    export const Shop = service("Shop", { ${names.map((name) => `[${name}]: unary(string, string)`).join()} });`;
}

/** A project whose contract's own module uses a feature. */
export function inContract(type: PackageType, name: FeatureName, entry = "api.ts"): Layout {
  const { source, files, compilerOptions = {} }: Feature = features[name];
  return {
    name: `${type}, ${name} in ${entry}`,
    files: {
      ...manifestOf(type),
      ...files,
      "tsconfig.json": { compilerOptions },
      [entry]: source + contractWith("value"),
    },
    methods: ["ok"],
    entry,
  };
}

/** A project whose contract imports one file for each feature. Node finds these files, and may cache their failure. */
export function inImports(type: PackageType, names: readonly FeatureName[]): Layout {
  const used = names.map((name): Feature => features[name]);
  const imports = used.map((_, i) => `import { value as value${i} } from "./feature${i}.ts";`);
  const files: Record<string, string | object> = {
    ...manifestOf(type),
    "tsconfig.json": { compilerOptions: Object.assign({}, ...used.map((one) => one.compilerOptions)) as object },
    "api.ts": imports.join("\n") + contractWith(...used.map((_, i) => `value${i} + ${i}`)),
  };
  for (const [i, feature] of used.entries()) {
    Object.assign(files, feature.files, { [`feature${i}.ts`]: `${feature.source}\nexport { value };` });
  }
  const name = `${type}, ${names.length === 1 ? names[0] : `${names.length} features`} in an imported file`;
  return { name, files, methods: used.map((_, i) => `ok${i}`) };
}

/** Projects in which the tsconfig.json with the `paths` is not simply that of the working directory and the contract. */
export function tsconfigLayouts(type: PackageType): Layout[] {
  const app = {
    ...manifestOf(type),
    "app/src/api.ts": `import { value } from "./schemas.ts"; ${contractWith("value")}`,
    "app/src/schemas.ts": 'export { value } from "@/one";',
    "app/aliased/one.ts": exportsValue,
  };
  const fromRoot = { compilerOptions: { paths: { "@/*": ["./app/aliased/*"] } } };
  return Object.entries({
    "paths with extends": { "tsconfig.json": { extends: "./base.json" }, "base.json": fromRoot },
    "paths, started in another folder": { "app/tsconfig.json": { compilerOptions: paths } },
    "paths, started beside another tsconfig.json": {
      "tsconfig.json": { files: [], references: [{ path: "app" }] },
      "app/tsconfig.json": { extends: "../base.json" },
      "base.json": fromRoot,
    },
    "paths of the working directory only": { "tsconfig.json": fromRoot, "app/tsconfig.json": {} },
  }).map(([name, files]) => ({
    name: `${type}, ${name}`,
    files: { ...app, ...files },
    methods: ["ok"],
    entry: "app/src/api.ts",
  }));
}

/** A project whose contract and schemas import each other, as recursive types do. */
function cycle(type: PackageType): Layout {
  const files = {
    ...manifestOf(type),
    "api.ts": `import { schema } from "./schemas.js"; ${contractWith("schema.name")}`,
    "schemas.ts": 'import { Shop } from "./api.js"; export const schema = { name: "ok", owner: () => Shop };',
  };
  return { name: `${type}, an import cycle`, files, methods: ["ok"] };
}

/** A project that uses every feature. One tsconfig.json cannot have both kinds of decorators. */
function combined(type: PackageType): Layout {
  const omitted = type === "module" ? "an experimental decorator" : "a standard decorator";
  const names = featuresOf(type).filter((name) => name !== omitted);
  return inImports(type, names);
}

/** Every feature by itself, with each package type. */
export function allLayouts(): Layout[] {
  return [
    ...packageTypes.flatMap((type) => [
      ...featuresOf(type).map((name) => inContract(type, name)),
      ...tsconfigLayouts(type),
      combined(type),
      cycle(type),
      inContract(type, "a top-level await", "api.mts"),
      inContract(type, "an import without an extension", "api.mts"),
      inContract(type, "an import without an extension", "api.cts"),
    ]),
    // Only ES modules suffer from Node's cache of failures.
    ...featuresOf("module").map((name) => inImports("module", [name])),
    inContract("no type", "a top-level await"),
  ];
}

/**
 * The layouts that CI has time for. tsx treats a feature alike whatever else the project uses, so a few projects combine
 * all. But Node's first error decides whether tsx runs, so each kind of error has a project of its own.
 */
export function mainLayouts(): Layout[] {
  const common = packageTypes.map(combined);
  const withTsconfig = (type: PackageType, name: string): Layout[] =>
    tsconfigLayouts(type).filter((layout) => layout.name.includes(name));
  return [
    ...common,
    ...withTsconfig("module", "beside another"),
    ...withTsconfig("commonjs", "beside another"),
    cycle("commonjs"),
    inContract("module", "an import of a folder"),
    inContract("module", "paths with an alias that is no package name"),
    inContract("module", "JSON without an import attribute"),
    inContract("module", "a type that is imported without `type`"),
    inImports("module", ["an enum"]),
    inImports("module", ["an experimental decorator"]),
    inContract("no type", "__dirname"),
    inContract("no type", "a top-level await"),
  ];
}
