export { Admin, type AdminStatus } from "./admin/contract.ts";
export { type AdminOptions, serveAdmin } from "./admin/serve-admin.ts";
