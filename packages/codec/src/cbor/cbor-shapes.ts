/**
 * Speeds up decoding of CBOR maps that repeat earlier keys. A *shape* is an ordered list of keys. It is learned at a
 * *place*, a position in the message structure such as "the `address` of a user". The next map at that place is
 * compared with the shape byte by byte, so its keys need no decoding. Frequent shapes are compiled. Shapes affect only
 * speed, never the result.
 */
import { setOwn } from "../engine/own-properties.ts";
import { readLatin1 } from "../bytes/text-encodings.ts";

/** The maximum number of places. At the limit, all shapes and places are discarded and learning restarts. */
const maxPlaces = 2048;
/** The maximum number of keys in a shape. The keys of larger objects are probably data. */
export const maxShapeKeys = 32;
/** The maximum key size in a shape. Shapes are retained, so huge keys could exhaust memory. */
export const maxShapeKeyBytes = 256;
/** The maximum number of shapes per place. */
const maxPlaceShapes = 8;
/** After 16 misses at one place, only every 16th map is learned, because the keys are probably data. */
const missesLearned = 16;
/** A shape is compiled when it was read 24 times, or 2,000 times once 256 shapes are compiled. */
const compileAfter = 24;
const compileAfterMany = 2000;
const manyCompiled = 256;

/** A position in the message structure: the root, or the value of one key of one shape. */
export interface Place {
  /** Shapes of maps at this place, the latest first. */
  readonly shapes: Shape[];
  /** The number of maps here that matched no shape. */
  misses: number;
  /** The shared cache node for map values whose keys are in no cached key list (shape). */
  unexpected: Place | undefined;
}

/** A key's encoded bytes (head and text), as received. Other messages may encode the same key differently. */
export interface RawKey {
  readonly bytes: Uint8Array;
  /** The bytes as zero-padded 32-bit words, for fast comparison. */
  readonly words: Int32Array;
  /** Which bits of the last word belong to the key. */
  readonly mask: number;
}

/** The keys of one kind of object. They are distinct, so a matching map needs no duplicate check. */
export interface Shape {
  readonly keys: readonly string[];
  readonly rawKeys: readonly RawKey[];
  /** The cache node for each key's value, which holds the shapes of nested maps. */
  readonly places: readonly Place[];
  /** How many maps were read with this shape. */
  uses: number;
  /** Creates the object from its values. */
  make: (values: readonly unknown[]) => object;
  /** The compiled reader for a whole object. `pos` is after the first key; the other arguments are decoder state. */
  read: ((pos: number, bytes: Uint8Array, view: DataView, end: number, place: Place) => unknown) | undefined;
}

/** The decoder functions that compiled shapes call. The generated code refers to them by these names. */
export interface Decoding {
  /** Reads the item at a position. */
  readonly itemAt: (pos: number, place: Place) => unknown;
  readonly getPos: () => number;
  readonly setPos: (pos: number) => void;
  /** Continues reading a map whose next key does not match the cached key list. */
  readonly shaped: (pos: number, shape: Shape, place: Place, values: unknown[]) => unknown;
}

let placeCount = 0;
let root: Place | undefined;
/** All shapes by the bytes of their keys. */
const shapes = new Map<string, Shape>();
let compiledCount = 0;
let canCompile = true;

export function newPlace(): Place {
  placeCount++;
  return { shapes: [], misses: 0, unexpected: undefined };
}

/** Returns the root place. Discards all shapes and places first if the limit is reached. */
export function rootPlace(): Place {
  if (root === undefined || placeCount >= maxPlaces) {
    shapes.clear();
    placeCount = 0;
    root = newPlace();
  }
  return root;
}

/** The shared cache node for map values whose keys are in no cached key list (shape). */
export function unexpectedPlace(place: Place): Place {
  if (place.unexpected === undefined && placeCount < maxPlaces) place.unexpected = newPlace();
  return place.unexpected ?? place;
}

/** Records a cache miss at this position, and returns whether to cache the map's key list (shape). */
export function isWorthLearning(place: Place): boolean {
  const misses = ++place.misses;
  return placeCount < maxPlaces && (misses <= missesLearned || misses % missesLearned === 0);
}

/** Adds a shape to a place. The keys must be distinct. */
export function learn(
  place: Place,
  texts: readonly string[],
  rawKeys: readonly RawKey[],
  places: readonly Place[],
): void {
  const id = rawKeys.map(({ bytes }) => readLatin1(bytes, 0, bytes.length)).join("");
  let shape = shapes.get(id);
  if (shape === undefined) {
    const keys = texts.map(internalized);
    shape = { keys, rawKeys, places, uses: 0, make: (values) => makeObject(keys, values), read: undefined };
    shapes.set(id, shape);
  }
  place.shapes.unshift(shape);
  if (place.shapes.length > maxPlaceShapes) place.shapes.pop();
}

/** A copy of the bytes of a key. */
export function rawKey(bytes: Uint8Array, start: number, end: number): RawKey {
  const size = end - start;
  const padded = new Uint8Array((size + 3) & ~3);
  padded.set(bytes.subarray(start, end));
  const view = new DataView(padded.buffer);
  const words = Int32Array.from({ length: padded.length >> 2 }, (_, i) => view.getInt32(4 * i));
  return { bytes: padded.subarray(0, size), words, mask: -1 << (8 * (padded.length - size)) };
}

/** Returns V8's internalized copy of a string. Property access with any other copy is ten times slower. */
function internalized(key: string): string {
  return Object.keys({ [key]: 0 })[0] as string;
}

function makeObject(keys: readonly string[], values: readonly unknown[]): object {
  const object: Record<string, unknown> = {};
  for (let i = 0; i < keys.length; i++) setOwn(object, keys[i]!, values[i]);
  return object;
}

/**
 * Counts a use of a shape, and compiles a frequent shape to straight-line code that ends in one object literal. Keys
 * are untrusted, so the source contains only numbers and the keys are passed as arguments. As computed keys of the
 * literal, they become own properties whatever their names.
 *
 * | name in the source | meaning |
 * |---|---|
 * | `D`; `I`, `G`, `S`, `X` | the decoder; its functions `itemAt`, `getPos`, `setPos`, `shaped` |
 * | `s`, `q` | the shape, and the place of the map |
 * | `k0`, `P0` … | each key, and the place of its value |
 * | `p`, `b`, `v`, `e` | position, bytes, their view, and end of the message |
 * | `v0` … | the values |
 * | `x` | the list of values for `make` |
 */
export function countUse(shape: Shape, decoding: Decoding): void {
  const enough = compiledCount < manyCompiled ? compileAfter : compileAfterMany;
  if (++shape.uses < enough || shape.read || !canCompile) return;
  let statements = "";
  let values = "";
  /** Members of the literals of `make` and `read`. */
  let madeMembers = "";
  let readMembers = "";
  const names = ["D", "s"];
  shape.rawKeys.forEach(({ bytes, words, mask }, i) => {
    if (i > 0) {
      // Compare the last key byte by byte, because its last word could extend past the end of the message.
      const isLast = i === shape.keys.length - 1;
      const tests = isLast
        ? Array.from(bytes, (byte, j) => `b[p+${j}]!==${byte}`)
        : Array.from(words, (word, j) => `(v.getInt32(p+${4 * j})${j < words.length - 1 ? "" : `&${mask}`})!==${word}`);
      const loadedBytes = isLast ? bytes.length : 4 * words.length;
      statements += `if(p+${loadedBytes}>=e||${tests.join("||")})return X(p,s,q,[${values}]);p+=${bytes.length};`;
    }
    // An integer below 24 equals its head. Only the first value needs a bounds check; later keys ensure one more byte.
    statements += `let v${i}=${i > 0 ? "b[p]" : "p<e?b[p]:24"};if(v${i}<24)p++;else{v${i}=I(p,P${i});p=G()}`;
    values += `v${i},`;
    readMembers += `[k${i}]:v${i},`;
    madeMembers += `[k${i}]:x[${i}],`;
    names.push(`k${i}`, `P${i}`);
  });
  const keysAndPlaces = shape.keys.flatMap((key, i) => [key, shape.places[i]]);
  try {
    // The numbered comment makes each source unique. V8 would otherwise share type feedback between equal sources.
    const functions = `x=>({${madeMembers}}),(p,b,v,e,q)=>{${statements}S(p);return{${readMembers}}}`;
    const source = `const{itemAt:I,getPos:G,setPos:S,shaped:X}=D;return[${functions}]//${compiledCount++}`;
    [shape.make, shape.read] = new Function(...names, source)(decoding, shape, ...keysAndPlaces);
  } catch {
    canCompile = false;
  }
}
