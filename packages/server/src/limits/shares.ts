/** The fraction of an adaptive limit that calls may fill, by criticality: sheddable, default, critical. */
export const shareByCriticality: readonly [number, number, number] = [0.75, 1, 1.25];

/**
 * Once the limit is reached, calls are rejected until only this fraction of it is in use. A limit that admitted one call
 * for each that ends would serve a part of every fan-out, and so waste its work on requests that fail anyway.
 */
export const reopenShare: number = 2 / 3;
