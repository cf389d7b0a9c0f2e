/* The user's choices, which outlast a reload. If the browser forbids storage, they last until then. */

/** @typedef {"assignee" | "ticket-filter" | "characteristic"} Choice */

/** @param {Choice} choice @returns {string | undefined} */
export function recall(choice) {
  try {
    return localStorage.getItem(`pipit-${choice}`) ?? undefined;
  } catch {
    return undefined;
  }
}

/** @param {Choice} choice @param {string} value */
export function remember(choice, value) {
  try {
    localStorage.setItem(`pipit-${choice}`, value);
  } catch {
    // The page works without storage.
  }
}
