/*
 * The address's fragment names a view, and what a link points to in it: `#tickets?ticket=12`.
 * No element may have a view's name as its id, or the browser would scroll to it.
 */

/** @typedef {{ view: string, characteristic: string | undefined, ticket: number | undefined }} Route */

/** @returns {Route} */
export function currentRoute() {
  const [view, query] = location.hash.slice(1).split("?");
  const parameters = new URLSearchParams(query);
  return {
    view: view || "overview",
    characteristic: parameters.get("characteristic") ?? undefined,
    ticket: Number(parameters.get("ticket")) || undefined,
  };
}

/** @param {number} ticket */
export function ticketLink(ticket) {
  return `#tickets?ticket=${ticket}`;
}

/** @param {string} characteristic @param {number} [ticket] whose alarm is pointed out */
export function chartLink(characteristic, ticket) {
  const link = `#charts?${new URLSearchParams({ characteristic })}`;
  return ticket === undefined ? link : `${link}&ticket=${ticket}`;
}
