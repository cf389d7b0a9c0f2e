/**
 * Finds the initial values of a class's fields. javac compiles field initializers into the constructors, so this
 * evaluates those, as far as they only move constants. Nothing in the jar is executed.
 */
import { instructionsOf, isBranch, isStore, Op } from "./bytecode.ts";
import { Access, type ClassCode, type Constant, type Member, type Reference } from "./class-file.ts";
import type { ClassPath } from "./class-path.ts";
import { type Signature, typeText } from "./signature.ts";

/** The value of a field initializer. Booleans and characters are numbers, as in the JVM. */
export type Initializer =
  | Constant
  | null
  /** A `static final` field that is an enum constant, or belongs to a class outside the class path. */
  | { readonly kind: "static"; readonly owner: string; readonly name: string }
  /** An empty list, set or map. */
  | { readonly kind: "empty" }
  | { readonly kind: "unknown" };

/** A value during evaluation. `argument` comes from the constructor's caller, and `new` awaits its constructor. */
type Value = Initializer | { readonly kind: "this" | "argument" } | { kind: "new" | "empty" | "unknown" };

const unknown = { kind: "unknown" } as const;
const self = { kind: "this" } as const;
const argument = { kind: "argument" } as const;

/** The values of the opcodes from `iconst_m1` to `dconst_1`. */
const smallConstants = [-1, 0, 1, 2, 3, 4, 5, 0n, 1n, 0, 1, 2, 0, 1];

const boxing = /^java\.lang\.(?:Boolean|Byte|Character|Short|Integer|Long|Float|Double)\.valueOf\([a-z]+\)$/;
/** Not `TreeMap` and the like, because Java decodes a collection as one of these three classes. */
const emptyCollection =
  /^java\.util\.(?:(?:ArrayList|HashSet|HashMap)\.<init>\((?:int)?\)|(?:Collections\.empty)?(?:List|Set|Map)(?:\.of)?\(\))$/;

/** The most instructions that are evaluated for one class, and the deepest nesting of calls. */
const maxSteps = 20_000;
const maxDepth = 64;

/**
 * Returns a function that gives the initial value of a field of `className`, or undefined if the field has none.
 *
 * The values are those after the constructor without parameters. If there is none, they are those that all
 * constructors set without regard to their arguments.
 */
export function initializersOf(
  classes: ClassPath,
  className: string,
): (owner: string, field: string) => Initializer | undefined {
  const all =
    classes.get(className)?.methods.filter(({ name, flags }) => name === "<init>" && !(flags & Access.synthetic)) ?? [];
  const plain = all.filter(({ descriptor }) => descriptor.parameters.length === 0);
  const evaluator = new Evaluator(classes, className);
  let results: ReadonlyMap<string, Initializer>[];
  try {
    results = (plain.length > 0 ? plain : all).map((constructor) => evaluator.construct(constructor));
  } catch {
    // The code is corrupt or too long. The declarations are still usable.
    return () => unknown;
  }
  return (owner, field) => {
    const values = results.map((fields) => fields.get(`${owner}.${field}`));
    if (values.includes(undefined)) return undefined;
    const texts = values.map((value) => (typeof value === "object" ? JSON.stringify(value) : value));
    return new Set(texts).size > 1 ? unknown : values[0];
  };
}

/** The state of one method that is being evaluated. */
interface Frame {
  readonly file: ClassCode;
  readonly depth: number;
  locals: readonly Value[];
  /** The top of the operand stack. Any values below it are unknown. */
  stack: Value[];
  /** Whether a branch precedes the current instruction, which therefore may not run. */
  isConditional: boolean;
}

class Evaluator {
  readonly #classes: ClassPath;
  readonly #className: string;
  /** The fields of the object, and the static fields, by `Owner.name`. */
  #fields = new Map<string, Initializer>();
  readonly #statics = new Map<string, Initializer>();
  readonly #initializedClasses = new Set<string>();
  #stepsLeft = maxSteps;

  constructor(classes: ClassPath, className: string) {
    this.#classes = classes;
    this.#className = className;
  }

  /** Returns the fields that a constructor sets. @throws Error if the code is corrupt or too long */
  construct({ name, descriptor }: Member): ReadonlyMap<string, Initializer> {
    this.#fields = new Map();
    const args = descriptor.parameters.map(() => argument);
    this.#call({ owner: this.#className, name, descriptor }, [self], args, { depth: 0, isConditional: false });
    return this.#fields;
  }

  /** Evaluates a method of `owner` or of a superclass. Returns undefined if it is not on the class path. */
  #call(
    { owner, name, descriptor }: Reference,
    receiver: readonly Value[],
    args: readonly Value[],
    caller: Pick<Frame, "depth" | "isConditional">,
  ): Value | undefined {
    if (caller.depth === maxDepth) throw new RangeError("The calls are nested too deeply");
    const isWanted = (method: Member): boolean =>
      method.name === name &&
      parametersOf(method.descriptor) === parametersOf(descriptor) &&
      typeText(method.descriptor.types[0]) === typeText(descriptor.types[0]);
    for (const className of this.#lineage(owner)) {
      const file = this.#classes.codeOf(className);
      const code = file?.methods.find(isWanted)?.code;
      if (file === undefined || code === undefined) continue;
      // A long or double takes two local variables.
      const slots = args.flatMap((value, i) =>
        /^(?:long|double)$/.test(descriptor.parameters[i]?.name ?? "") ? [value, unknown] : [value],
      );
      return this.#run(code, {
        file,
        depth: caller.depth + 1,
        locals: [...receiver, ...slots],
        stack: [],
        isConditional: caller.isConditional,
      });
    }
    return undefined;
  }

  #run(code: Buffer, frame: Frame): Value {
    for (const [op, operands] of instructionsOf(code)) {
      if (this.#stepsLeft-- <= 0) throw new RangeError("The code is too long");
      if (op >= Op.ireturn && op <= Op.return && !frame.isConditional) return pop(frame);
      const value = pushedBy(op, operands, frame);
      if (value !== undefined) frame.stack.push(value);
      else if (op >= Op.getstatic && op <= Op.invokeinterface)
        this.#useMember(op, frame.file.referenceAt(operands.readUInt16BE()), frame);
      else if (op !== Op.checkcast) {
        // The effect of any other instruction is not tracked.
        frame.stack = [];
        if (isStore(op)) frame.locals = frame.locals[0] === self ? [self] : [];
        frame.isConditional ||= isBranch(op);
      }
    }
    return unknown;
  }

  #useMember(op: number, member: Reference, frame: Frame): void {
    if (op >= Op.invokevirtual) return this.#invoke(op, member, frame);
    const [owner, field] = this.#resolveField(member);
    const key = `${owner}.${member.name}`;
    if (op === Op.getstatic) {
      frame.stack.push(this.#staticValue(owner, member.name, field, frame));
      return;
    }
    const value = pop(frame);
    if (op === Op.getfield) {
      // The code may go on to fill the collection.
      if (kindOf(this.#fields.get(key)) === "empty") this.#fields.set(key, unknown);
      frame.stack.push(value === argument ? argument : unknown);
      return;
    }
    const target = op === Op.putfield ? pop(frame) : self;
    if (value === argument) return;
    const isCertain = target === self && !frame.isConditional && value !== self && kindOf(value) !== "new";
    (op === Op.putfield ? this.#fields : this.#statics).set(key, isCertain ? (value as Initializer) : unknown);
  }

  #invoke(op: number, method: Reference, frame: Frame): void {
    const args = method.descriptor.parameters.map(() => pop(frame)).reverse();
    const receiver = op === Op.invokestatic ? undefined : pop(frame);
    const text = `${method.owner}.${method.name}(${parametersOf(method.descriptor)})`;
    let result: Value | undefined;
    if (boxing.test(text)) result = args[0];
    else if (op === Op.invokestatic && emptyCollection.test(text)) result = { kind: "empty" };
    else if (kindOf(receiver) === "new")
      Object.assign(receiver as object, { kind: emptyCollection.test(text) ? "empty" : "unknown" });
    // Other constructors and setters, and static methods such as those of Lombok's `@Builder.Default`.
    else if (receiver === self)
      result = this.#call(
        op === Op.invokespecial ? method : { ...method, owner: this.#className },
        [self],
        args,
        frame,
      );
    else if (op === Op.invokestatic && method.owner === frame.file.name) result = this.#call(method, [], args, frame);
    if (method.descriptor.types[0].name === "void") return;
    frame.stack.push(
      result !== undefined ? result : receiver === argument || args.includes(argument) ? argument : unknown,
    );
  }

  #staticValue(owner: string, name: string, field: Member | undefined, { depth }: Frame): Initializer {
    if (field === undefined || field.flags & Access.enum) return { kind: "static", owner, name };
    if (!(field.flags & Access.final)) return unknown;
    if (!this.#initializedClasses.has(owner)) {
      this.#initializedClasses.add(owner);
      const method = this.#classes.get(owner)?.methods.find((one) => one.name === "<clinit>");
      if (method !== undefined) this.#call({ ...method, owner }, [], [], { depth, isConditional: false });
    }
    const value = this.#statics.get(`${owner}.${name}`);
    // Any code may fill a shared collection.
    return value === undefined || kindOf(value) === "empty" ? unknown : value;
  }

  /** Finds the class that declares a field, which a subclass may have inherited. */
  #resolveField({ owner, name }: Reference): [owner: string, field: Member | undefined] {
    for (const className of this.#lineage(owner)) {
      const field = this.#classes.get(className)?.fields.find((one) => one.name === name);
      if (field !== undefined) return [className, field];
    }
    return [owner, undefined];
  }

  #lineage(name: string): Iterable<string> {
    return this.#classes.supertypes({ name, args: [] }).keys();
  }
}

/** The value that an instruction pushes without taking any; undefined for other instructions. */
function pushedBy(op: number, operands: Buffer, { file, locals, stack }: Frame): Value | undefined {
  const known = (value: Value | undefined): Value => (value === undefined ? unknown : value);
  if (op === Op.aconstNull) return null;
  if (op >= Op.iconstM1 && op <= Op.dconst1) return smallConstants[op - Op.iconstM1];
  if (op === Op.bipush || op === Op.sipush) return operands.readIntBE(0, operands.length);
  if (op >= Op.ldc && op <= Op.ldc2W) return known(file.constantAt(operands.readUIntBE(0, operands.length)));
  if (op >= Op.iload && op <= Op.aload) return known(locals[operands.readUInt8()]);
  if (op >= Op.iload0 && op <= Op.aload3) return known(locals[(op - Op.iload0) % 4]);
  if (op === Op.dup) return known(stack.at(-1));
  return op === Op.new ? { kind: "new" } : undefined;
}

function pop({ stack }: Frame): Value {
  return stack.length === 0 ? unknown : (stack.pop() as Value);
}

function kindOf(value: Value | undefined): string | undefined {
  return typeof value === "object" ? value?.kind : undefined;
}

function parametersOf({ parameters }: Signature): string {
  return parameters.map((type) => typeText(type)).join();
}
