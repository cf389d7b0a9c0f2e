import { testRealFreezes } from "@pipit/nodes/freeze-tests";
import { startStore } from "../src/start-store.ts";
import { api } from "./api.ts";

testRealFreezes(api, startStore);
