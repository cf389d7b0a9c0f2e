import { testRealFreezes } from "@pipit/nodes/freeze-tests";
import { startCache } from "../src/start-cache.ts";
import { api } from "./api.ts";

testRealFreezes(api, startCache);
