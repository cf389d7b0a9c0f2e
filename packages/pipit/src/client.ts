export * from "@pipit/client";
