/** Says that old clients do not send the field at `path`. */
export function unsentText(path: string): string {
  return `${path}: is new, and old clients do not send it. Make it optional in the contract, or give it a default there`;
}
