export * from "@pipit/server";
