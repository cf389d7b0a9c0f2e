export * from "@pipit/core";
