export * from "@pipit/protocol/testing";
