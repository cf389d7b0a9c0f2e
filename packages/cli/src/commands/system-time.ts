/** The time that is `ms` milliseconds from now, in RFC 3339 and UTC. */
export function timeIn(ms: number): string {
  return new Date(Date.now() + ms).toISOString();
}
