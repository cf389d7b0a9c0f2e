export * from "@pipit/server/admin";
