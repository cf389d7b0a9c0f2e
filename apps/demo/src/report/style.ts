/** The report's style sheet, for a desktop, a phone and paper. */
export const style: string = `
:root { --ink: #1b2430; --soft: #5c6672; --line: #d5dae0; --values: #2463b3; --bad: #c22f2f; --paper: #fff; }
body { margin: 0; background: var(--paper); color: var(--ink); font: 15px/1.5 system-ui, sans-serif; overflow-wrap: anywhere; }
main { max-width: 60rem; margin: 0 auto; padding: 1.5rem 1rem 4rem; }
h1 { font-size: 1.6rem; line-height: 1.25; }
h2 { margin-top: 2.5rem; border-bottom: 1px solid var(--line); }
h3 { margin: 1.25rem 0 .25rem; font-size: 1rem; }
small { color: var(--soft); }
a { color: var(--values); }
dl { display: flex; flex-wrap: wrap; gap: .5rem 1.5rem; }
dt { color: var(--soft); font-size: .85rem; }
dd { margin: 0; }
pre { margin: 0; font: inherit; white-space: pre-wrap; }
code { display: block; font-size: .85rem; user-select: all; }
figure { margin: 0; }
aside { margin: 1rem 0; padding-left: .75rem; border-left: 3px solid var(--values); }
aside h2 { margin: 0; border: 0; font-size: 1rem; }
aside p { margin: .35rem 0; }

table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
tr { border-bottom: 1px solid var(--line); }
th, td { padding: .2rem .75rem .2rem 0; text-align: left; vertical-align: top; }
th, .list td:first-child, .list td:nth-last-child(2), .overview td + td { overflow-wrap: normal; }
.list td:not(:first-child, :nth-last-child(-n + 2)) { min-width: 6rem; }
.overview :is(th, td):not(:first-child) { padding-inline: .5rem 0; text-align: right; }
.overview tr:has(.worst) { color: var(--bad); font-weight: 600; }
.worst { padding: 0 .35rem; border: 1px solid; border-radius: .25rem; font-size: .85em; white-space: nowrap; }

figure > svg { display: block; width: calc(100% - max(108px, 44px + var(--label-length) * 8px)); margin-left: 16px; overflow: visible; }
svg text { fill: var(--soft); font-size: 12px; }
line { pointer-events: none; }
.tick { stroke: var(--soft); }
.values { fill: none; stroke: var(--values); stroke-width: 1.3; vector-effect: non-scaling-stroke; }
.value, .bin { fill: var(--values); }
.mark { fill: var(--bad); }
.centre { stroke: var(--ink); }
.limit { stroke: var(--bad); stroke-dasharray: 6 3; }
.zone { stroke: var(--line); }
.legend { display: flex; flex-wrap: wrap; gap: 0 1rem; margin: 0 0 .5rem; padding: 0; list-style: none; color: var(--soft); font-size: .85rem; }

@media screen and (max-width: 50rem) {
  .axis g:not(:nth-child(3n + 1)) text { display: none; }
}
@media screen {
  pre { content-visibility: auto; contain-intrinsic-height: auto 1500em; }
}
@media screen and (prefers-color-scheme: dark) {
  :root { color-scheme: dark; --ink: #e4e8ee; --soft: #98a3b0; --line: #39424e; --values: #7fb1f2; --bad: #ff7b72; --paper: #14181d; }
}
@media screen and (max-width: 40rem) {
  table { font-size: .85rem; }
  .list tr, .overview tr { display: flex; flex-wrap: wrap; }
  .overview tr > * { flex: 1; }
  .overview tr > :first-child { flex-basis: 100%; }
  .list tr > :nth-child(n) { flex: 1; min-width: 0; padding-right: .4rem; overflow-wrap: anywhere; }
  .list tr > :first-child { flex: 0 0 3.6em; }
  .list tr > :last-child { flex-basis: 100%; padding-top: 0; color: var(--soft); }
}

@page { margin: 15mm; }
@media print {
  /* A chart cannot be split between pages, so its height is the gap that it may leave. */
  body { font-size: 9pt; line-height: 1.35; }
  figure > svg { zoom: .7; width: calc(100% - max(120px, 56px + var(--label-length) * 9px)); }
  svg text { font-size: 13px; }
  figcaption { display: flex; flex-wrap: wrap; gap: 0 1rem; align-items: baseline; justify-content: space-between; }
  h2 { margin: 1.25rem 0 .25rem; }
  h3, aside h2 { font-size: 10pt; }
  h3 { margin-top: .5rem; }
  p, dl { margin: .35rem 0; }
  .legend, dt, code { font-size: 8pt; }
  .axis g:nth-child(even) text { display: none; }
  main { padding: 0 1px; }
  a { color: inherit; text-decoration: none; }
  header, figure, tr { break-inside: avoid; }
  header, h2, h3, :is(h2, h3) + p { break-after: avoid; }
}
`;
