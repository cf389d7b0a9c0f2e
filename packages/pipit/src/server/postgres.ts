export * from "@pipit/reply-stores/postgres";
