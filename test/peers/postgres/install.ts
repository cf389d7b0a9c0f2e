export { installPostgres as install } from "../../../tooling/postgres.ts";
