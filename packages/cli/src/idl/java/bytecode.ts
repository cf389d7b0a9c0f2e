/** Splits the code of a Java method into instructions: https://docs.oracle.com/javase/specs/jvms/se21/html/jvms-6.html */

/** The opcodes that constant initializers use, and those that bound a range of related opcodes. */
export const Op = {
  aconstNull: 0x01,
  iconstM1: 0x02,
  dconst1: 0x0f,
  bipush: 0x10,
  sipush: 0x11,
  ldc: 0x12,
  ldcW: 0x13,
  ldc2W: 0x14,
  iload: 0x15,
  aload: 0x19,
  iload0: 0x1a,
  aload3: 0x2d,
  istore: 0x36,
  astore: 0x3a,
  astore3: 0x4e,
  dup: 0x59,
  iinc: 0x84,
  ifeq: 0x99,
  jsr: 0xa8,
  ret: 0xa9,
  tableswitch: 0xaa,
  lookupswitch: 0xab,
  ireturn: 0xac,
  return: 0xb1,
  getstatic: 0xb2,
  putstatic: 0xb3,
  getfield: 0xb4,
  putfield: 0xb5,
  invokevirtual: 0xb6,
  invokespecial: 0xb7,
  invokestatic: 0xb8,
  invokeinterface: 0xb9,
  invokedynamic: 0xba,
  new: 0xbb,
  newarray: 0xbc,
  anewarray: 0xbd,
  checkcast: 0xc0,
  instanceof: 0xc1,
  wide: 0xc4,
  multianewarray: 0xc5,
  ifnull: 0xc6,
  ifnonnull: 0xc7,
  gotoW: 0xc8,
  jsrW: 0xc9,
} as const;

/** Ranges of opcodes, with the size of their operands in bytes. Other instructions have none, or a varying size. */
const operandSizes = [
  [Op.bipush, Op.bipush, 1],
  [Op.sipush, Op.sipush, 2],
  [Op.ldc, Op.ldc, 1],
  [Op.ldcW, Op.ldc2W, 2],
  [Op.iload, Op.aload, 1],
  [Op.istore, Op.astore, 1],
  [Op.iinc, Op.iinc, 2],
  [Op.ifeq, Op.jsr, 2],
  [Op.ret, Op.ret, 1],
  [Op.getstatic, Op.invokestatic, 2],
  [Op.invokeinterface, Op.invokedynamic, 4],
  [Op.new, Op.new, 2],
  [Op.newarray, Op.newarray, 1],
  [Op.anewarray, Op.anewarray, 2],
  [Op.checkcast, Op.instanceof, 2],
  [Op.multianewarray, Op.multianewarray, 3],
  [Op.ifnull, Op.ifnonnull, 2],
  [Op.gotoW, Op.jsrW, 4],
] as const;

/** Lists the instructions of a method in the order in which they are stored. @throws RangeError if they are corrupt */
export function* instructionsOf(code: Buffer): Generator<readonly [op: number, operands: Buffer]> {
  for (let pos = 0; pos < code.length;) {
    const op = code.readUInt8(pos++);
    const end = endOfOperands(code, op, pos);
    if (end < pos || end > code.length) throw new RangeError("An instruction is truncated");
    yield [op, code.subarray(pos, (pos = end))];
  }
}

function endOfOperands(code: Buffer, op: number, pos: number): number {
  if (op === Op.wide) return pos + (code[pos] === Op.iinc ? 5 : 3);
  // A switch has padding to a multiple of four bytes, a default target, and then its table.
  const table = Math.ceil(pos / 4) * 4 + 4;
  if (op === Op.tableswitch) return table + 8 + 4 * (code.readInt32BE(table + 4) - code.readInt32BE(table) + 1);
  if (op === Op.lookupswitch) return table + 4 + 8 * code.readInt32BE(table);
  return pos + (operandSizes.find(([first, last]) => op >= first && op <= last)?.[2] ?? 0);
}

/** Whether the next instruction may be another than the following one. */
export function isBranch(op: number): boolean {
  return (op >= Op.ifeq && op <= Op.lookupswitch) || (op >= Op.ifnull && op <= Op.jsrW);
}

/** Whether an instruction may change a local variable. */
export function isStore(op: number): boolean {
  return (op >= Op.istore && op <= Op.astore3) || op === Op.iinc || op === Op.wide;
}
