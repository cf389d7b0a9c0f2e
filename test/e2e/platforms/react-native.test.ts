// Installs the packed package in a React Native project, and bundles an app with Metro. npm has only the compiler of this
// Hermes version, so the tests run the bundle in Node.
import { cpSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";
import { emptyProject, packedTarball, report, temporaryFolder } from "../support/consumer.ts";

const libraries = [
  "react-native@0.89.1",
  "@react-native/babel-preset@0.89.1",
  "@react-native/metro-config@0.89.1",
  "metro@0.88.2",
  "react@19.3.1",
  // React Native's preset requires Babel 7.
  "@babel/core@7.29.21",
  "@babel/runtime@7.29.20",
  "@babel/plugin-transform-export-namespace-from@7.29.17",
  "react-native-get-random-values@2.0.0",
  "zod@4.7.4",
];

const folder = temporaryFolder();
const tarball = await packedTarball();
const cwd = emptyProject(join(folder, "app"));
cpSync(join(root, "test/e2e/programs/react-native"), cwd, { recursive: true });

const hermesBuild = process.platform === "darwin" ? "osx-bin" : "linux64-bin";
const hermesc = join(cwd, "node_modules/hermes-compiler/hermesc", hermesBuild, "hermesc");

const steps = {
  install: ["npm", "install", "--prefer-offline", "--no-audit", "--ignore-scripts", tarball, ...libraries],
  "Metro bundles the app": ["npx", "metro", "build", "app.js", "--platform", "ios", "--out", "bundle.js"],
  "Hermes compiles the bundle": [hermesc, "-w", "-emit-binary", "-out", "bundle.hbc", "bundle.js"],
  "the app calls a server": ["node", "--test", "calls.mjs"],
} as const;

for (const [name, [command, ...args]] of Object.entries(steps)) {
  if (!(await report(name, run(command, args, { cwd, timeoutMs: 20 * 60_000 })))) break;
}
