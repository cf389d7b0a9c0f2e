import { createQueries } from "pipit/client/query";
import { createFetchClient } from "pipit/http/client";
import { Board } from "./contract";

/** The client for the browser. */
export const board = createFetchClient(Board, { url: "/rpc" });
export const queries = createQueries(Board, board);
