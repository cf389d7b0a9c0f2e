export * from "@pipit/connection/unstable";
