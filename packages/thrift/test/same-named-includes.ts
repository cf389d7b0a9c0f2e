/** A file that includes `a/shared.thrift` and then `b/shared.thrift`. Tests with Thrift's compiler use these rows too. */
export type SameNamedIncludes = readonly [what: string, a: string, b: string, main: string, isRefused: boolean];

const uses = "struct Main { 1: shared.X x }";
const base = "service Main extends shared.X {}";
const tree = (leaf: string): string =>
  `struct Y { 1: ${leaf} n } struct X { 1: list<X> children, 2: map<string, Y> y }`;

export const sameNamedIncludes: readonly SameNamedIncludes[] = [
  ["another field id", "struct X { 1: i32 n }", "struct X { 2: i32 n }", uses, true],
  ["one more field", "struct X { 1: i32 n }", "struct X { 1: i32 n, 2: i32 m }", uses, true],
  ["one field fewer", "struct X { 1: i32 n, 2: i32 m }", "struct X { 1: i32 n }", uses, true],
  ["another default", "struct X { 1: i32 n = 1 }", "struct X { 1: i32 n = 2 }", uses, true],
  ["another typedef", "typedef i32 X", "typedef i64 X", "service Main { list<shared.X> get() }", true],
  ["another enum", "enum X { A }", "enum X { B }", uses, true],
  ["another enum number", "enum X { A = 1 }", "enum X { A = 2 }", uses, true],
  ["another nested type", tree("i32"), tree("i64"), uses, true],
  ["another base service", "service X { void f(1: i32 n) }", "service X { void f(2: i32 n) }", base, true],
  ["equal recursive structs", tree("i32"), tree("i32"), uses, false],
  ["equal base services", "service X { i32 f(1: i32 n) }", "service X { i32 f(1: i32 n) }", base, false],
  [
    "different names",
    "struct X { 1: i32 n }",
    "struct Y { 2: i32 n }",
    "struct Main { 1: shared.X x, 2: shared.Y y }",
    false,
  ],
  ["an unused name", "struct X { 1: i32 n }", "struct X { 2: i32 n }", "struct Main { 1: i32 n }", false],
];
