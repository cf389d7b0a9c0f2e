/** Returns a listener that warns, once for each service, of instances that the default `maxInstances` omits. */
export function limitWarning(
  source: string,
  defaultLimit: number,
): (event: { service: string; found: number; limit: number }) => void {
  const warned = new Set<string>();
  return ({ service, found, limit }) => {
    // A program that changes the limit may want it to apply.
    if (limit !== defaultLimit || warned.has(service)) return;
    warned.add(service);
    process.emitWarning(`Using only ${limit} of the ${found} instances of ${service} in ${source}: raise maxInstances`);
  };
}
