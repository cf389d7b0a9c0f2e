import { createQueries } from "pipit/client/query";
import type { FetchClient } from "pipit/http/client";
import { Board } from "./contract";

/** The paginated list. Its query key is the same with either client, so the server can fill the browser's cache. */
export function sightingsQuery(board: FetchClient<typeof Board>) {
  const { list } = createQueries(Board, board);
  return list.infiniteQueryOptions({}, { cursor: "before", getNextPageParam: (page) => page.next });
}
