export { installPostgres as install } from "../../../../scripts/support/postgres.ts";
