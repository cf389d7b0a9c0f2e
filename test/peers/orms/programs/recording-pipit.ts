import * as pipit from "pipit";

/* Stands in for `pipit` in the manual's code, so that the suite can make more stores from the same functions. */

export const recorded: pipit.DatabaseReplyStoreOptions<object>[] = [];

export function databaseReplyStore(options: pipit.DatabaseReplyStoreOptions<object>): pipit.DatabaseReplyStore<object> {
  recorded.push(options);
  return pipit.databaseReplyStore(options);
}
