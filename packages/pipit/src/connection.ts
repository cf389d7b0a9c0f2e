export * from "@pipit/connection";
