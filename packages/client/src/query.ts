export { createQueries, type Queries, type QueriesOptions } from "./query/create-queries.ts";
