export * from "@pipit/client/query";
