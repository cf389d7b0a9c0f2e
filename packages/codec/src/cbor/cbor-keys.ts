/**
 * Caches encoded object keys, so that similar objects copy their keys instead of encoding them again. The cache is a
 * tree in which each node links to the keys that followed it. Objects of one kind have the same key order, so finding
 * the next key nearly always takes one comparison. The cache affects only speed, never the bytes.
 */
import { writeKeyText } from "./cbor-text.ts";
import { Writer } from "../bytes/writer.ts";

/** The maximum entries in the cache of encoded keys, enough for a few hundred object types. A full cache is reset. */
const maxNodes = 4096;
/** The maximum number of cached keys per object. The keys of larger objects are probably data and will not repeat. */
const maxDepth = 32;
/** The maximum length of a cached object key, in UTF-16 code units. Bounds the memory of the encoded-key cache. */
const maxKeyUnits = 256;
/** How many different next keys the CBOR encoder's key cache stores per object key. More suggests dynamic keys. */
const maxBranches = 16;

/** An entry in the CBOR encoder's key cache: an encoded object key, linked to the keys that have followed it. */
export interface KeyNode {
  readonly key: string;
  /** The encoded key, zero-padded to whole 32-bit words, which are little-endian. */
  readonly words: readonly number[];
  /** Size of the encoded key in bytes. */
  readonly size: number;
  /** The key's position in its object, starting at 1. The placeholder entry before an object's first key has 0. */
  readonly depth: number;
  /** In the CBOR encoder's key cache, the object key that last followed this key, and is predicted to follow again. */
  next: KeyNode | undefined;
  /** The cache entries of all keys that have directly followed this key in an object, by name. */
  branches: Map<string, KeyNode> | undefined;
  /** The CBOR encoder's cache of keys for objects nested under this key: a placeholder linked to their first keys. */
  inner: KeyNode | undefined;
}

let nodeCount = 0;
let root: KeyNode | undefined;

function newNode(key: string, depth: number): KeyNode {
  nodeCount++;
  const writer = new Writer(64);
  writeKeyText(writer, key);
  const size = writer.pos;
  const bytes = new Uint8Array((size + 3) & ~3);
  bytes.set(writer.bytes.subarray(0, size));
  const view = new DataView(bytes.buffer);
  return {
    key,
    words: Array.from({ length: bytes.length >> 2 }, (_, i) => view.getInt32(4 * i, true)),
    size,
    depth,
    next: undefined,
    branches: undefined,
    inner: undefined,
  };
}

/** Returns the root of the tree that caches CBOR-encoded object keys. Starts a new tree if the current one is full. */
export function rootNode(): KeyNode {
  if (root === undefined || nodeCount >= maxNodes) {
    nodeCount = 0;
    root = newNode("", 0);
  }
  return root;
}

/** Returns the CBOR encoder's cache of keys for the objects nested under the key `node`. Creates it if needed. */
export function innerNode(node: KeyNode): KeyNode {
  node.inner ??= newNode("", 0);
  return node.inner;
}

/** Finds or creates the cache entry for an object key that follows the key `node`. `undefined` at a cache limit. */
export function nodeAfter(node: KeyNode, key: string): KeyNode | undefined {
  let found = node.branches?.get(key);
  if (found === undefined) {
    if (
      key.length > maxKeyUnits ||
      node.depth >= maxDepth ||
      nodeCount >= maxNodes ||
      (node.branches?.size ?? 0) >= maxBranches
    )
      return undefined;
    found = newNode(key, node.depth + 1);
    node.branches ??= new Map();
    node.branches.set(key, found);
  }
  node.next = found;
  return found;
}

/** Copies a cached, already encoded object key to the output, and reserves space for a number after it. */
export function writeKey(writer: Writer, node: KeyNode): void {
  const { words, size } = node;
  // Copying whole words writes up to 3 extra bytes, which land in the space reserved for the number.
  writer.reserve(size + 12);
  const { view, pos } = writer;
  for (let i = 0; i < words.length; i++) view.setInt32(pos + 4 * i, words[i]!, true);
  writer.pos = pos + size;
}
