export * from "@pipit/simulation";
