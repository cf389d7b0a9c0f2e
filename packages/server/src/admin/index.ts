export { Admin, type AdminStatus } from "./contract.ts";
export { type AdminOptions, serveAdmin } from "./serve-admin.ts";
