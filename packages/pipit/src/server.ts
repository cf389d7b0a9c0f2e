export * from "@pipit/reply-stores";
export * from "@pipit/server";
