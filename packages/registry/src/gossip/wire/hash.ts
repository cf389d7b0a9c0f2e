/** Fast 32-bit hashes (FNV-1a, and the finaliser of MurmurHash3). For tables and checksums, not for security. */

/** Hashes a string to a signed 32-bit integer (FNV-1a, then {@link mix}). Different seeds give independent hashes. */
export function hashName(text: string, seed: number): number {
  let h = 0x811c9dc5 ^ seed;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193);
  return mix(h);
}

/** The 32-bit finaliser of MurmurHash3: every bit of the input changes about half of the bits. */
export function mix(h: number): number {
  let x = h | 0;
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
  return x ^ (x >>> 16);
}

/** Mixes `value` into the hash `h`. */
export function fold(h: number, value: number): number {
  return mix(Math.imul(h, 31) + value + 0x9e3779b9);
}
