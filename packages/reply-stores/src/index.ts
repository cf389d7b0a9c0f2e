export { databaseReplyStore, type DatabaseReplyStore } from "./database/database-reply-store.ts";
export type { DatabaseReplyStoreOptions } from "./database/options.ts";
export type { ReplyRow } from "./database/reply-row.ts";
