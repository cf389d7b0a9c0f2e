export { createQueries, type Queries, type QueriesOptions } from "./query/create-queries.ts";
export type {
  InfiniteQueryOptions,
  MethodQueries,
  MutationOptions,
  QueryKey,
  QueryOptions,
} from "./query/method-queries.ts";
export type { Collecting, Resuming, StreamContext, StreamQueries, StreamQueryOptions } from "./query/stream-queries.ts";
