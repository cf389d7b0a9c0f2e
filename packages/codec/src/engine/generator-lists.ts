/** Source text for lists, maps and unions. The table in generator.ts explains the names in it. */
import { getBits, putBits } from "./bits.ts";
import type { Generator } from "./generator.ts";
import { minElementBits, type Node } from "./node.ts";
import { freeValuesPerByte } from "./state.ts";
import { textPieceLength } from "../bytes/text.ts";
import { refuseMerged } from "./values.ts";

/** Adds a block of statements for each of `nodes`, of which the one with the number `index` runs. */
export function genSwitch(
  g: Generator,
  index: string,
  nodes: readonly Node[],
  emit: (node: Node, i: number) => void,
): void {
  if (nodes.length === 1) return g.block("", () => emit(nodes[0] as Node, 0));
  g.line(`switch(${index}){`);
  nodes.forEach((node, i) => {
    g.line(`case ${i}:{`);
    emit(node, i);
    g.line("break;}");
  });
  g.line("default:bad();}");
}

/**
 * Adds the statements that write `n` rows: the heads of all, then the bodies of all. A row has one value for each node,
 * which is taken from the list of that node: an array has one node, a map has two.
 */
export function genEncodeRows(g: Generator, nodes: readonly Node[], lists: readonly string[], n: string): void {
  const rowBits = headBitsOf(nodes);
  // A message has a limit of elements without bytes. The interpreter counts them; up to so many the byte of the length pays for.
  if (minElementBits(nodes) === 0) g.line(`if(${n}>${freeValuesPerByte})bad();`);
  let heads = "";
  if (rowBits > 0) {
    const size = g.bind(`Math.ceil((${n}*${rowBits})/8)`);
    g.reserve(size);
    heads = g.bind("p+0");
    g.line(`B.fill(0,p,p+=${size});`);
  }
  const outer = g.reserved;
  for (const node of nodes) g.reserved += g.maxBytes(node);
  genLoop(g, n, (i) => {
    // If this adds nothing, the row reserves all that it writes, and then what is still to be written around the list.
    if (g.reserved > outer) g.reserve(0);
    const body = g.capture(() => genEncodeRow(g, nodes, lists, i, heads, rowBits));
    const text = g.textName;
    const addsText = /\bt\+=|,S\)/.test(body);
    g.line(addsText ? `${body}if(${text}.length>${textPieceLength})${text}=F(${text});` : body);
  });
  g.reserved = outer;
}

/** Adds the statements that write row `i`. The heads of all rows begin at the position `heads`. */
function genEncodeRow(
  g: Generator,
  nodes: readonly Node[],
  lists: readonly string[],
  i: string,
  heads: string,
  rowBits: number,
): void {
  const values = lists.map((list) => g.bind(`${list}[${i}]`));
  const rowHeads = eachHead(nodes, i, rowBits, (node, offset, k) => {
    const head = g.bind(g.headOf(node, values[k] as string));
    g.line(
      node.headBits === 1
        ? `if(${head})B[${heads}+(${offset}>>>3)]|=1<<(${offset}&7);`
        : `${g.external(putBits)}(B,${heads},${offset},${node.headBits},${head});`,
    );
    return head;
  });
  nodes.forEach((node, k) => g.encode(node, values[k] as string, rowHeads[k] as string));
}

/**
 * Adds the statements that read rows, with their count.
 *
 * @param create gives the expression for the container of `n` rows
 * @param put adds the statements that put the values of row `i` into it
 * @returns the variables that hold the container and the number of rows
 */
export function genDecodeRows(
  g: Generator,
  nodes: readonly Node[],
  create: (n: string) => string,
  put: (rows: string, values: readonly string[], i: string) => void,
): { rows: string; n: string } {
  const n = g.readVarint();
  const minBits = minElementBits(nodes);
  if (minBits === 0) g.line(`if((Q-=${n})<0)bad();`);
  else {
    g.addPrologue("R=8*(E-p);");
    g.line(`if(!(${n}*${minBits}<=(E-p)*8&&(R-=${n}*${minBits})>=0))bad();`);
  }
  const rowBits = headBitsOf(nodes);
  let heads = "";
  if (rowBits > 0) {
    heads = g.bind("p+0");
    const total = g.bind(`${n}*${rowBits}`);
    g.line(`p+=Math.ceil(${total}/8);if(p>E||(${total}&7)&&B[p-1]>>(${total}&7))bad();`);
  }
  const rows = g.bind(create(n));
  genLoop(g, n, (i) => {
    const values = eachHead(nodes, i, rowBits, (node, offset) =>
      node.headBits === 1
        ? `(B[${heads}+(${offset}>>>3)]>>(${offset}&7)&1)`
        : g.bind(`${g.external(getBits)}(B,${heads},${offset},${node.headBits})`),
    ).map((head, k) => g.bind(g.decode(nodes[k] as Node, head)));
    put(rows, values, i);
  });
  return { rows, n };
}

/** Adds the check of keys or elements of the type `node`, if several may be decoded as one. */
export function genRefuseMerged(g: Generator, { sent }: Node, values: string, areKeys: boolean): void {
  if (sent !== undefined) g.line(`${g.external(refuseMerged)}(${g.external(sent)},${values},${areKeys});`);
}

function headBitsOf(nodes: readonly Node[]): number {
  return nodes.reduce((bits, node) => bits + node.headBits, 0);
}

/**
 * The expressions for the heads of row `i`. `emit` gives the one of node `k`, from the expression for its bit offset in
 * the heads of all rows. Nodes without head bits have the head 0.
 */
function eachHead(
  nodes: readonly Node[],
  i: string,
  rowBits: number,
  emit: (node: Node, offset: string, k: number) => string,
): string[] {
  let before = 0;
  return nodes.map((node, k) => {
    const offset = `(${i}*${rowBits}+${before})`;
    before += node.headBits;
    return node.headBits > 0 ? emit(node, offset, k) : "0";
  });
}

function genLoop(g: Generator, n: string, emit: (i: string) => void): void {
  const i = g.newName();
  g.line(`for(let ${i}=0;${i}<${n};${i}++){`);
  emit(i);
  g.line("}");
}
