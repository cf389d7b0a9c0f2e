/** Whether an address starts with `http://` or `https://`. */
export function isHttpUrl(address: string): boolean {
  return /^https?:\/\//i.test(address);
}
