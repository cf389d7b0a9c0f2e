import assert from "node:assert/strict";
import { test } from "node:test";
import type { ApplicationState } from "./application-providers.ts";
import { knowsDisabled, type ProviderSources, urlsToPublish } from "./provider-sources.ts";

type Change = Partial<ProviderSources>;

const loaded: ProviderSources = { overrides: "loaded", byInterface: [], mapping: "loaded", byApplication: new Map() };

function application(state: Partial<ApplicationState>): Change {
  return { byApplication: new Map([["shop", { urls: [], instances: [], pending: [], isLoading: false, ...state }]]) };
}

test("a watch waits for each source that can disable a provider, unless access is refused", () => {
  const unlisted = application({ instances: undefined, isLoading: true });
  const rows: [what: string, change: Change, inZooKeeper: boolean, inNacos: boolean][] = [
    ["all loaded", {}, true, true],
    ["no overrides yet", { overrides: "loading" }, false, false],
    ["no mapping yet", { mapping: "loading" }, true, false],
    ["no instances yet", unlisted, true, false],
    ["no metadata yet", application({ isLoading: true }), true, true],
    ["refused", { ...unlisted, mapping: "refused" }, true, true],
    ["refused before the overrides", { overrides: "loading", mapping: "refused" }, false, false],
  ];
  for (const [what, change, ...expected] of rows) {
    const sources = { ...loaded, ...change };
    assert.deepEqual([knowsDisabled(sources, false), knowsDisabled(sources, true)], expected, what);
  }
});

test("a watch publishes providers at once, and their absence only when all sources have loaded", () => {
  const rows: [what: string, change: Change, enabled: string[], expected: string[] | undefined][] = [
    ["both kinds", { byInterface: ["a", "off"], ...application({ urls: ["b"] }) }, ["a"], ["a", "b"]],
    ["by interface first", { byInterface: ["a"], mapping: "loading" }, ["a"], ["a"]],
    ["by application first", { byInterface: undefined, ...application({ urls: ["b"] }) }, [], ["b"]],
    ["none", {}, [], []],
    ["only disabled", { byInterface: ["off"] }, [], ["off"]],
    ["no list by interface yet", { byInterface: undefined }, [], undefined],
    ["no mapping yet", { mapping: "loading" }, [], undefined],
    ["no metadata yet", application({ isLoading: true }), [], undefined],
    ["refused", { mapping: "refused" }, [], undefined],
  ];
  for (const [what, change, enabled, expected] of rows)
    assert.deepEqual(urlsToPublish({ ...loaded, ...change }, enabled), expected, what);
});
